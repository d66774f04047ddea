# What starts a broker on a transport and talks to it, for all tests of the real binary.
broker_support = files('broker_process.cc', 'http.cc', 'machine.cc', 'process.cc', 'raw_client.cc',
  'transport.cc', 'ring_bridge.cc')
client_support = files('nats_client.cc', 'reconnecting.cc')  # needs libnats
dialect_table = files('dialect.cc')

# Each program with process.cc needs this.
process_faults_dep = declare_dependency(dependencies: gtest_without_main_dep,
  link_with: static_library('process_faults', 'process_faults.cc',
    include_directories: root_include, cpp_args: test_args, dependencies: gtest_without_main_dep,
    override_options: 'b_sanitize=none'))
process_tests = files('process.cc', 'process_test.cc')
