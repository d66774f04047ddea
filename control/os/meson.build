# The programs load libcurl only when they need it; see curl_library.hh.
curl_dep = declare_dependency(dependencies: [dependency('dl'),
  dependency('libcurl', version: '>=7.87').partial_dependency(compile_args: true, includes: true)])
os_deps = [curl_dep, threads_dep]
os_lib = static_library('os',
  'affinity.cc', 'child_process.cc', 'descriptor.cc', 'task_threads.cc', 'server_process.cc',
  'dial_ports.cc', 'hidden_arguments.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: os_deps, override_options: control_groups)
os_dep = declare_dependency(link_with: os_lib, dependencies: os_deps)

event_loop_lib = static_library('event_loop', 'event_loop.cc', 'http_pool.cc', 'step_sequence.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: [os_deps, asio_dep], override_options: control_groups)
event_loop_dep = declare_dependency(link_with: event_loop_lib, dependencies: os_deps)
