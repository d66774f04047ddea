s2_test = executable('s2_test', 's2_test.cc',
  include_directories: root_include, cpp_args: test_args,
  dependencies: [s2_dep, protocol_dep, gtest_dep])
test('s2', s2_test, suite: 'unit', timeout: 120)
