test('relay', executable('relay_test', 'relay_test.cc',
  cpp_args: test_args, dependencies: [relay_dep, gtest_dep]))
