# Of control/, the simulator needs only the route registry, so it does not wait for the rest.
simulator_registry_sources = []
foreach name : ['server/cluster/route_registry', 'server/cluster/route_registry_data',
    'server/cluster/data_connections', 'server/cluster/route_logins', 'server/cluster/link_policy',
    'config/host_port']
  simulator_registry_sources += files('../../control' / name + '.cc')
endforeach

simulator_deps = [worker_dep, steering_dep, login_dep, gtest_dep]
simulator_libs = []
# Only the first two parts include the headers of a worker.
foreach name, sources : {
  'registry': simulator_registry_sources,
  'nodes': files('nodes/configuration.cc', 'nodes/cost_model.cc', 'nodes/host.cc',
    'nodes/link_control.cc', 'nodes/node.cc', 'clients/client.cc', 'simulation.cc'),
  'network': files('network/ethernet.cc', 'network/nic.cc', 'network/timeline.cc',
    '../../dataplane/port/offload/coalescer.cc', '../../dataplane/port/offload/headers.cc',
    '../../dataplane/port/host/frame_sorter.cc'),
  'checker': files('checker/checker.cc', 'checker/delivery_rules.cc',
    'checker/expected_failures.cc', 'checker/history.cc', 'checker/progress_rules.cc',
    'clients/nats_client.cc'),
}
  simulator_libs += static_library('simulator_' + name, sources, cpp_args: test_args,
    dependencies: simulator_deps, override_options: in_groups)
endforeach
simulator_dep = declare_dependency(link_with: simulator_libs, dependencies: simulator_deps)

# Each scenarios/NAME_test.cc is the program NAME_test and the test simulated_NAME.
foreach name : [
  'routes',
]
  test('simulated_' + name, executable(name + '_test', 'scenarios' / name + '_test.cc',
    cpp_args: test_args, dependencies: simulator_dep), suite: 'unit', timeout: 300)
endforeach
