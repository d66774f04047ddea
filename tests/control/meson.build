test('control', executable('control_test', 'cluster/cluster_test.cc', 'cluster/dial_plan_test.cc',
  'cluster/link_table_test.cc', 'cluster/resolver_test.cc',
  'broker_client_test.cc', 'commands/render_test.cc', 'discovery/types_test.cc',
  'go_text_test.cc', 'latency_test.cc', 'link_test.cc', 'memory_view_test.cc', 'networks_test.cc',
  'own_log_test.cc', 'refresher_test.cc', 'remote_clients_test.cc', 'request_queue_test.cc',
  'router_test.cc', 'sandbox_test.cc', 'shortage_test.cc', 'monitor_logins_test.cc',
  'engine_requests_test.cc', 'subscription_list_test.cc', 'account_events_test.cc',
  cpp_args: test_args, dependencies: [commands_dep, control_dep, gtest_dep],
  override_options: in_test_groups), timeout: 300)
test('findings', executable('findings_test', 'findings/facts_test.cc', 'findings/rules_test.cc',
  cpp_args: test_args, dependencies: [control_dep, gtest_dep, gmock_dep],
  override_options: in_test_groups), timeout: 60)
test('cluster_simulation', executable('cluster_simulation_test', 'cluster/nats_server.cc',
  'cluster/network.cc', 'cluster/simulation.cc', 'cluster/simulation_test.cc',
  'cluster/wirebird_server.cc',
  cpp_args: test_args, dependencies: [control_dep, gtest_dep],
  override_options: in_test_groups), suite: 'simulator', timeout: 300)

# The real processes: pages beside the server whose pages they are, and control under attack.
pages_environment = environment(python_path)
pages_environment.set('WIREBIRD_BINARY', wirebird_exe.full_path())
pages_environment.set('WIREBIRD_CONTROL', control_exe.full_path())
pages_environment.set('LSAN_OPTIONS', 'print_suppressions=0:suppressions='
  + meson.project_source_root() / 'tests/system/leaks.supp')
pages_environment.set('WIREBIRD_PEERS', meson.project_source_root() / 'build/peers')
pages_environment.set('WIREBIRD_NODE_TESTS', meson.project_source_root() / 'tests/system/node')
pages_environment.set('WIREBIRD_ORACLE', oracle_path)
if get_option('b_sanitize').contains('thread')
  pages_environment.set('TSAN_OPTIONS', 'suppressions=' +
    meson.current_source_dir() / 'tsan_suppressions.txt')
endif
foreach name : ['access', 'capture', 'commands/balancer', 'commands/messages',
  'commands/register', 'discovery', 'discovery_dns', 'registry', 'service_manager',
  'commands/balancer_options', 'commands/host', 'commands/host_devices', 'commands/bench',
  'commands/host_interface', 'commands/reload', 'commands/bench_compare', 'insight/departures',
  'commands/connect', 'commands/diagnosis', 'commands/usage', 'json_log',
  'commands/bench_jetstream', 'commands/bench_jetstream_faults',
  'commands/bench_loads', 'commands/bench_report', 'commands/bench_stalls',
  'commands/costs', 'commands/jobs', 'lists', 'services/accounts', 'services/responses',
  'insight/dashboard', 'insight/tier', 'insight/traffic', 'insight/network', 'insight/labels',
  'insight/lists', 'insight/statements', 'insight/handling',
  'insight/origins', 'services/loopback',
  'findings/clients', 'findings/storage', 'findings/links',
  'flow', 'readers', 'notify', 'services/contracts',
  'mixed/core_requests', 'mixed/jetstream_clients', 'mixed/joining',
  'faults', 'load', 'metrics', 'operators', 'pages', 'port', 'requests', 'rights', 'routes',
  'secrets', 'services/abuse', 'services/catalogue', 'services/gateway', 'settings', 'skew',
  'cpu_quota', 'thread_limit', 'commands/balancer_outage',
  'start', 'xdp_rights', 'insight/login', 'closed', 'io_uring', 'presence', 'system_requests']
  test('control_' + name.underscorify(), find_program('python3'), args: files(name + '_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe, client_exe, wirebird_bench],
    suite: ['system', 'control'], timeout: 300,
    # These two judge load and memory figures; each of the others only needs its own network.
    is_parallel: name not in ['load', 'services/abuse'])
endforeach

stepped_clock = shared_module('stepped_clock', 'stepped_clock.cc',
  override_options: ['b_sanitize=none'])
wall_clock_environment = pages_environment
wall_clock_environment.set('WIREBIRD_STEPPED_CLOCK', stepped_clock.full_path())
test('control_wall_clock', find_program('python3'), args: files('wall_clock_test.py'),
  env: wall_clock_environment, depends: [wirebird_exe, control_exe, stepped_clock],
  suite: ['system', 'control'], timeout: 300)
