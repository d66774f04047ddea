if have_port
  test('conformance', find_program('python3'), args: files('conformance_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe], suite: 'system', timeout: 120)
endif
