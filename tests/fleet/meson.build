test('fleet', find_program('python3'),
  args: [files('fleet_test.py'), 'test_nats_server', 'test_four_workers'], env: pages_environment,
  depends: [wirebird_exe, control_exe], suite: 'system', timeout: 120)
