test('worker', executable('worker_test', 'capture_test.cc', 'drain_test.cc',
  'gap_forecast_test.cc', 'idle_test.cc', 'iteration_test.cc', 'several_workers_test.cc',
  'worker_thread_test.cc', 'worker_loads_test.cc', 'interest_threads_test.cc',
  'flow_limits_test.cc', 'capture_filter_test.cc', 'memory_sweeper_test.cc',
  cpp_args: test_args, dependencies: [worker_dep, gtest_dep],
  override_options: in_test_groups), suite: 'tsan',
  timeout: 120)

test('whole_workers', executable('whole_workers_test',
  'back_pressure_test.cc', 'flood.cc', 'flood_clients.cc',
  'simulated_machine.cc', 'simulated_workers.cc',
  'last_input_test.cc', 'shortcut_test.cc',
  cpp_args: test_args, dependencies: [worker_dep, steering_dep, sim_dep, gtest_dep],
  override_options: in_test_groups),
  suite: 'simulator', timeout: 300)
