subdir('load')
subdir('reference')

# Tiny runs that show that the load tool works and that it sees the faults it is there to see.
test('load_tool', find_program('python3'), suite: 'perf', timeout: 120,
  args: [files('smoke_test.py'), wirebird_bench, reference_broker]
    + (have_port ? [wirebird_exe] : []))

# What perf/instructions counts.
executable('message_path', 'message_path.cc', 'mixed_path.cc', include_directories: root_include,
  implicit_include_directories: false, cpp_args: off_path_args,
  link_with: mixed_traffic_lib, override_options: in_groups,
  dependencies: [broker_dep, threads_dep], build_by_default: false)
executable('segment_path', 'segment_path.cc', include_directories: root_include,
  implicit_include_directories: false, cpp_args: off_path_args, dependencies: tcp_dep,
  build_by_default: false)
subdir('nic')

executable('core_round_trip', 'core_round_trip.cc', implicit_include_directories: false,
  cpp_args: off_path_args, dependencies: threads_dep)

mqtt_load = executable('mqtt_load', 'mqtt_load.cc', implicit_include_directories: false,
  include_directories: root_include, cpp_args: off_path_args)

jetstream_client_dep = dependency('libnats', required: false)
if jetstream_client_dep.found()
  executable('jetstream_load', 'jetstream_load.cc', implicit_include_directories: false,
    cpp_args: off_path_args, dependencies: [jetstream_client_dep, threads_dep])
endif

subdir('client')

# Without implicit include directories: perf/compare would pass for the header <compare>.
# Micro-benchmarks: `meson test --benchmark` measures; as tests they run tiny (without the million-
# subscription tables), and fail when what they measure does not do what it should.
benchmark_dep = dependency('benchmark', required: false)
if benchmark_dep.found()
  micro = [
    ['protocol_parser', 'bench_protocol_parser.cc', protocol_dep],
    ['broker_subject_table', 'bench_broker_subject_table.cc', broker_dep],
    ['broker_crossing', 'bench_broker_crossing.cc', broker_dep],
    ['broker_fanout', 'bench_broker_fanout.cc', broker_dep],
    ['tcp_stack', 'bench_tcp_stack.cc', tcp_dep],
  ]
  bench_args = off_path_args + cpp.get_supported_arguments('-fno-sanitize=vptr')
  foreach each : micro
    measured = executable('bench_' + each[0], each[1],
      include_directories: root_include, implicit_include_directories: false, cpp_args: bench_args,
      dependencies: [each[2], benchmark_dep, threads_dep])
    benchmark(each[0], measured, timeout: 300)
    test('bench_' + each[0], measured, suite: 'perf', timeout: 60,
      args: ['--benchmark_min_time=0.001', '--benchmark_filter=-1000000'])
  endforeach
endif
