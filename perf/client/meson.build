# What perf/run client_library runs. Debian's iceoryx has no pkg-config file.
zeromq_dep = dependency('libzmq', required: false)
iceoryx_dep = cpp.find_library('iceoryx_binding_c', required: false)
if have_port and jetstream_client_dep.found() and zeromq_dep.found() and iceoryx_dep.found()
  iceoryx_headers = run_command('sh', '-c', 'echo /usr/include/iceoryx/v*', check: true)
  executable('client_path', 'main.cc', 'other_paths.cc', 'own_paths.cc',
    '../load/figures/histogram.cc', build_by_default: false, override_options: in_groups,
    cpp_args: [off_path_args, '-isystem' + iceoryx_headers.stdout().split()[0]],
    dependencies: [libwirebird_dep, jetstream_client_dep, zeromq_dep, iceoryx_dep, threads_dep])
endif

# What perf/run client_calls runs.
if jetstream_client_dep.found()
  executable('calls_cpu', 'calls_cpu.cc', build_by_default: false, cpp_args: off_path_args,
    dependencies: [libwirebird_dep, jetstream_client_dep])
endif
