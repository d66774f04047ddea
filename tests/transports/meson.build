if have_port
  test('transports_comparison', find_program('python3'), args: files('comparison_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe], suite: 'system', timeout: 90)
endif
