foreach name : ['messages', 'sessions', 'logins', 'operations', 'bad_input', 'clients', 'sites',
    'access', 'denied_copies', 'markers', 'group_names',
    'stores', 'crashes', 'random', 'endings', 'slow_storage', 'qos', 'devices', 'replicas',
    'forwarding', 'slow_caller', 'mosquitto', 'version5', 'shared', 'delayed_wills',
    'work_queue', 'imports', 'backlog', 'wills', 'retained', 'model']
  test('mqtt_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: engine_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'mqtt'],
    timeout: 300)
endforeach
test('mqtt_load', find_program('python3'), env: engine_environment,
  args: [files('../../perf/run'), 'mqtt', '--brief', '--binary', wirebird_exe, '--load', mqtt_load],
  depends: control_exe, suite: ['system', 'mqtt'], timeout: 300)
if get_option('buildtype') == 'release' and get_option('march') == 'auto'
  test('mqtt_instructions', find_program('python3'), env: engine_environment,
    args: [files('../../perf/run'), 'mqtt_instructions', '--binary', wirebird_exe],
    depends: control_exe, suite: 'counts', timeout: 300)
endif
# This links no broker. The fakes derive from classes that have no type information.
test('mqtt_unit', executable('mqtt_unit_test', 'unit/session_test.cc', 'unit/store_test.cc',
    'unit/import_test.cc', 'unit/group_test.cc', 'unit/ledger_test.cc', 'unit/turns_test.cc',
    include_directories: root_include, cpp_args: [test_args, '-fno-rtti'],
    dependencies: [mqtt_dep, broker_dep, gtest_dep], override_options: in_test_groups),
  suite: 'unit')
