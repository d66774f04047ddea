test('auth', executable('auth_test', 'authenticator_test.cc', 'nkey_test.cc', 'password_test.cc',
  'permission_test.cc', 'signature_test.cc',
  cpp_args: test_args, dependencies: [login_dep, auth_dep, base_dep, gtest_dep],
  override_options: in_test_groups))

test('auth_boundaries', find_program('python3'), args: files('boundaries_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'auth'],
  timeout: 120)
