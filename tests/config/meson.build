config_test_environment = environment()
config_test_environment.set('WIREBIRD_OPTIONS_PAGE',
  meson.project_source_root() / 'docs/options.md')
test('config', executable('config_test', 'accounts_test.cc', 'cluster_test.cc',
  'command_line_test.cc', 'cpu_list_test.cc',
  'duration_test.cc', 'effective_test.cc', 'file_reader_test.cc',
  'open_door_test.cc', 'openness_test.cc', 'option_list_test.cc', 'reload_test.cc',
  'resolve_test.cc', 'samples.cc', 'account_links_test.cc', 'access_warnings_test.cc',
  'settings_test.cc', 'respelling_test.cc',
  cpp_args: test_args,
  dependencies: [config_dep, login_dep, base_dep, gtest_dep, gmock_dep],
  override_options: in_test_groups),
  env: config_test_environment, timeout: 300)

# Needs nats-server, which judges; without it the test skips itself.
config_environment = environment()
config_environment.set('WIREBIRD_ORACLE_TABLES', meson.current_source_dir() / 'oracle')
config_environment.set('WIREBIRD_ORACLE', oracle_path)
test('config_oracle', executable('config_oracle_test', 'oracle_test.cc',
  cpp_args: test_args, dependencies: [config_dep, base_dep, gtest_dep]),
  env: config_environment, timeout: 300)

test('config_files', find_program('python3'), args: files('files_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe], suite: 'system', timeout: 600)

test('config_many_users', find_program('python3'), args: files('many_users_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe], suite: 'system', timeout: 1000)

test('config_accounts', find_program('python3'), args: files('accounts_oracle_test.py'),
  env: pages_environment, depends: [wirebird_exe], suite: 'system', timeout: 300)

test('config_setups', find_program('python3'), args: files('setups_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe, client_exe], suite: 'system',
  timeout: 300)

test('config_advice', find_program('python3'), args: files('advice_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe], suite: 'system', timeout: 300)

test('config_effects', find_program('python3'), args: files('effects_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe], suite: 'system', timeout: 600)

test('config_slow_links', find_program('python3'), args: files('slow_links_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe], suite: 'system', timeout: 600)

foreach name : ['cluster_name', 'renewed_files', 'refusals']
  test('config_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe], suite: 'system', timeout: 300)
endforeach
