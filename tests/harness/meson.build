test('harness', find_program('python3'), args: files('harness_test.py'), env: pages_environment,
  depends: [wirebird_exe, control_exe], suite: 'system', timeout: 120)
