test('resolver_sim', executable('resolver_sim_test',
  'resolver_network.cc', 'resolver_node.cc', 'simulation_test.cc', 'token_issuer.cc',
  cpp_args: test_args, dependencies: [server_dep, gtest_dep], override_options: in_test_groups),
  suite: ['unit', 'simulator'], timeout: 120)
