test('monitoring_files', find_program('python3'), args: files('monitoring_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe, client_exe],
  suite: ['system', 'control'], timeout: 300)
foreach name : ['endpoints', 'idle', 'memory_return', 'operations', 'views']
  test('monitoring_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe, client_exe],
    suite: ['system', 'control'], timeout: 300)
endforeach
