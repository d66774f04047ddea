test('released_names', find_program('python3'), args: files('names_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe, client_exe, wirebird_bench],
  suite: ['system', 'control'], timeout: 300)
test('released_stores', find_program('python3'), args: files('stores_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'engine'],
  timeout: 300)
