test('auth', executable('auth_test', 'authenticator_test.cc', 'nkey_test.cc', 'password_test.cc',
  'permission_test.cc', 'signature_test.cc', 'rule_index_test.cc',
  cpp_args: test_args, dependencies: [login_dep, auth_dep, base_dep, gtest_dep],
  override_options: in_test_groups))

test('auth_boundaries', find_program('python3'), args: files('boundaries_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'auth'],
  timeout: 120)

# Each script also checks its expectations against the newest nats-server.
tokens_oracle_environment = pages_environment  # a copy
tokens_oracle_environment.set('WIREBIRD_TESTS_ORACLE', 'yes')
foreach name : ['token_logins', 'callout', 'leaf_tokens']
  test('auth_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'auth'],
    timeout: 300)
  test('auth_' + name + '_oracle', find_program('python3'), args: files(name + '_test.py'),
    env: tokens_oracle_environment, suite: ['system', 'oracle'], timeout: 300)
endforeach

foreach name : ['lenient_options', 'token_setups', 'private_inboxes', 'open_replies',
    'user_limits']
  test('auth_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'auth'],
    timeout: 300)
endforeach

test('auth_proxies', find_program('python3'), args: files('proxies_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe], suite: 'system', timeout: 600)
