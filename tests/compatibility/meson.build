test('compatibility_differences', find_program('python3'), args: files('differences_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe], suite: 'system', timeout: 300)
