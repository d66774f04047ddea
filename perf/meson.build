subdir('load')

# Tiny runs that show that the load tool works and that it sees the faults it is there to see.
test('load_tool', find_program('python3'), suite: 'perf', timeout: 120,
  env: {'PYTHONPATH': meson.project_source_root()},
  args: [files('load/smoke_test.py'), wirebird_bench, wirebird_exe] + (have_port ? ['dpdk'] : []),
  depends: control_exe)

# What perf/run instructions counts.
message_path = executable('message_path', 'counts/message_path.cc', 'counts/mixed_path.cc',
  include_directories: root_include, cpp_args: off_path_args,
  link_with: mixed_traffic_lib, override_options: in_groups,
  dependencies: [broker_dep, threads_dep], build_by_default: false)
segment_path = executable('segment_path', 'counts/segment_path.cc',
  include_directories: root_include, cpp_args: off_path_args,
  dependencies: tcp_dep, build_by_default: false)
executable('scaling_path', 'counts/scaling_path.cc',
  include_directories: root_include, cpp_args: off_path_args,
  link_with: mixed_traffic_lib, dependencies: [broker_dep, threads_dep], build_by_default: false)
ring_path = executable('ring_path', 'counts/ring_path.cc',
  include_directories: root_include, cpp_args: off_path_args,
  dependencies: [worker_dep, libwirebird_dep, threads_dep], build_by_default: false)
subdir('nic')

# Counts are exact, so a busy machine cannot fail these tests. The baselines are for this build.
if get_option('buildtype') == 'release' and get_option('march') == 'auto'
  test('instructions', find_program('run'), suite: 'counts', timeout: 500,
    args: ['instructions', '--program', message_path, 'ticks, 1 worker', 'ticks, route',
      'jobs, 4 workers', 'replies, 1 worker', 'to *'])
  test('all_instructions', find_program('run'), suite: 'system', timeout: 500,
    args: ['instructions', '--program', message_path])
  test('tcp_instructions', find_program('run'), suite: 'counts', timeout: 500,
    args: ['instructions', '--tcp', '--program', segment_path])
  test('ring_instructions', find_program('run'), suite: 'counts', timeout: 500,
    args: ['ring_instructions', '--program', ring_path])
  if have_port
    test('nic_instructions', find_program('run'), suite: 'counts', timeout: 500,
      args: ['nic_instructions', '--program', nic_path, '1→1 16 B', '10×(1→10)', 'a lone message',
        'a published tick', 'a request, alone', 'without offloads, 128 B'])
    test('all_nic_instructions', find_program('run'), suite: 'system', timeout: 500,
      args: ['nic_instructions', '--program', nic_path])
  endif
endif

executable('core_round_trip', 'comparison/core_round_trip.cc', cpp_args: off_path_args,
  dependencies: threads_dep)

mqtt_load = executable('mqtt_load', 'features/mqtt_load.cc',
  include_directories: root_include, cpp_args: off_path_args)

jetstream_client_dep = dependency('libnats', required: false)
if jetstream_client_dep.found()
  executable('market_load', 'features/market_load.cc',
    cpp_args: off_path_args, dependencies: [libwirebird_dep, jetstream_client_dep, threads_dep])
endif

subdir('client')

# Micro-benchmarks: `meson test --benchmark` measures; as tests they run tiny (without the million-
# subscription tables), and fail when what they measure does not do what it should.
benchmark_dep = dependency('benchmark', required: false)
if benchmark_dep.found()
  micro = [
    ['protocol_parser', 'micro/bench_protocol_parser.cc', protocol_dep],
    ['broker_subject_table', 'micro/bench_broker_subject_table.cc', broker_dep],
    ['broker_crossing', 'micro/bench_broker_crossing.cc', broker_dep],
    ['broker_fanout', 'micro/bench_broker_fanout.cc', broker_dep],
    ['tcp_stack', 'micro/bench_tcp_stack.cc', tcp_dep],
  ]
  # BENCHMARK() expands __COUNTER__, which clang reports as an extension.
  bench_args = off_path_args \
    + cpp.get_supported_arguments('-fno-sanitize=vptr', '-Wno-c2y-extensions')
  foreach each : micro
    measured = executable('bench_' + each[0], each[1],
      include_directories: root_include, cpp_args: bench_args,
      dependencies: [each[2], benchmark_dep, threads_dep])
    benchmark(each[0], measured, timeout: 300)
    test('bench_' + each[0], measured, suite: 'perf', timeout: 60,
      args: ['--benchmark_min_time=0.001', '--benchmark_filter=-1000000'])
  endforeach
endif
