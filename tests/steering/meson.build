steering_test = executable('steering_test',
  'flow_director_test.cc', 'frame_lane_test.cc', 'steered_queue_test.cc', 'toeplitz_test.cc',
  'flow_table_test.cc',
  include_directories: root_include, cpp_args: test_args,
  dependencies: [steering_dep, sim_dep, gtest_dep, threads_dep],
  override_options: in_test_groups)
test('steering', steering_test, suite: 'tsan', protocol: 'gtest')
