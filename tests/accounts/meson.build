# Accounts, imports, mappings and traces, beside nats-server and in mixed clusters.
foreach name : ['basics', 'import_routes', 'limits', 'mappings', 'monitoring', 'random',
  'service_latency', 'tracing']
  test('accounts_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe, client_exe],
    suite: ['system', 'accounts'], timeout: 300)
endforeach
