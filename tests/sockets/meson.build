sockets_test = executable('sockets_test',
  'chaos_test.cc', 'dialer_test.cc', 'limits_test.cc', 'listening_test.cc', 'reading_test.cc',
  'shortage_test.cc', 'world.cc', 'writing_test.cc', 'backlog_test.cc', 'rings_test.cc',
  'lone_test.cc',
  'batching_test.cc', 'long_reads_test.cc', 'peer_cpu_test.cc',
  include_directories: root_include, cpp_args: test_args, dependencies: [sockets_dep, gtest_dep],
  override_options: in_test_groups)
test('sockets', sockets_test, suite: 'unit', timeout: 120)
