test('crossing', executable('crossing_test',
  'byte_ring_test.cc', 'doorbell_test.cc', 'records_test.cc', 'interest_table_test.cc',
  include_directories: root_include, cpp_args: test_args,
  dependencies: [crossing_dep, gtest_dep, threads_dep],
  override_options: in_test_groups), suite: 'tsan', timeout: 120)
