# Of control/, the simulator needs only the route registry, so it does not wait for the rest.
simulator_registry_sources = []
foreach name : ['server/cluster/route_registry', 'server/cluster/route_registry_data',
    'server/cluster/data_connections', 'server/cluster/route_logins', 'server/cluster/link_policy',
    'common/host_port', 'os/task_threads', 'server/network/nic_group']
  simulator_registry_sources += files('../../control' / name + '.cc')
endforeach

simulator_deps = [worker_dep, steering_dep, login_dep, sodium_dep, gtest_without_main_dep]
# Unlike other tests, the simulator computes all the time, so it is optimised in every build.
simulator_args = march_args + reference_args + (get_option('optimization') == '3' ? ['-O2'] : [])
simulator_libs = []
# Only the first two parts include the headers of a worker.
foreach name, sources : {
  'registry': simulator_registry_sources,
  'nodes': files('nodes/configuration.cc', 'nodes/cost_model.cc', 'nodes/host.cc',
    'nodes/link_control.cc', 'nodes/node.cc', 'clients/client.cc', 'simulation.cc',
    'nodes/http_relay.cc', 'nodes/shared_lines.cc'),
  'network': files('network/ethernet.cc', 'network/nic.cc', 'network/timeline.cc',
    '../../dataplane/port/offload/coalescer.cc', '../../dataplane/port/offload/headers.cc',
    '../../dataplane/port/host/frame_sorter.cc'),
  'storage': files('clients/mqtt_client.cc', 'storage/jetstream.cc', 'storage/storage_engine.cc'),
  'workloads': files('clients/probe.cc', 'scenarios/random_run.cc', 'scenarios/random_topology.cc'),
  'loads': files('clients/load_client.cc', 'scenarios/random_load.cc'),
  'checker': files('checker/checker.cc', 'checker/delivery_rules.cc',
    'checker/expected_failures.cc', 'checker/history.cc', 'checker/progress_rules.cc',
    'clients/nats_client.cc', 'checker/mqtt_rules.cc', 'checker/order_rule.cc',
    'checker/planned_stop_rule.cc', 'checker/pressure_rules.cc', 'checker/policy_rules.cc'),
}
  simulator_libs += static_library('simulator_' + name, sources, cpp_args: simulator_args,
    dependencies: simulator_deps, override_options: in_groups)
endforeach
simulator_dep = declare_dependency(link_with: simulator_libs,
  dependencies: [simulator_deps, gtest_dep])

simulator_suites = ['unit', 'simulator']
# Each scenarios/NAME_test.cc is the program NAME_test and the test simulated_NAME.
foreach name : [
  'bursts',
  'eviction',
  'latency',
  'loads',
  'mqtt',
  'mqtt_timers',
  'mqtt_workers',
  'random',
  'storage',
  'routes',
  'order',
  'data_connections',
  'planned_stop',
  'pressure',
  'queue_passes',
  'queue_policies',
  'readers',
  'requests',
]
  program = executable(name + '_test', 'scenarios' / name + '_test.cc', cpp_args: test_args,
    dependencies: simulator_dep)
  test('simulated_' + name, program, suite: simulator_suites, timeout: 300)
  # Seed 18 draws costs of up to three times the fitted ones. tools/soak tries other costs.
  if name == 'latency'
    test('simulated_latency_on_a_slow_cpu', program, env: {'WIREBIRD_COSTS': '18'},
      suite: simulator_suites, timeout: 300)
  endif
endforeach

test('simulated_loaded_stop', executable('loaded_stop_test', 'scenarios/loaded_stop.cc',
  'scenarios/loaded_stop_test.cc', 'scenarios/stop_matrix_test.cc', cpp_args: test_args,
  dependencies: simulator_dep), suite: simulator_suites, timeout: 300)

if cpp.has_header('valgrind/callgrind.h')
  executable('metered_latency', 'scenarios/latency_test.cc', 'scenarios/iteration_meter.cc',
    cpp_args: simulator_args, dependencies: simulator_dep, build_by_default: false)
endif

link_load_lib = static_library('simulator_link_load', 'scenarios/link_load.cc',
  'scenarios/distant_load.cc', 'scenarios/tier_load.cc',
  cpp_args: simulator_args, link_with: mixed_traffic_lib, dependencies: simulator_deps)
foreach name : ['simulated_link', 'simulated_distance', 'simulated_tier']
  executable(name, 'scenarios' / name + '.cc', cpp_args: simulator_args,
    link_with: [link_load_lib, simulator_libs], dependencies: simulator_deps)
endforeach
test('simulated_full_link', executable('link_test', 'scenarios/link_test.cc', cpp_args: test_args,
  link_with: link_load_lib, dependencies: simulator_dep), suite: simulator_suites, timeout: 300)
test('simulated_tier', executable('tier_test', 'scenarios/tier_test.cc', cpp_args: test_args,
  link_with: link_load_lib, dependencies: simulator_dep), suite: simulator_suites, timeout: 300)

subdir('fuzzer')
