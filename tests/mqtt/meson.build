foreach name : ['messages', 'sessions', 'logins', 'operations', 'bad_input', 'clients', 'sites',
    'stores', 'crashes', 'random', 'endings', 'slow_storage', 'qos', 'devices', 'replicas',
    'forwarding', 'slow_caller', 'mosquitto', 'version5', 'shared', 'delayed_wills',
    'work_queue', 'imports']
  test('mqtt_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: engine_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'mqtt'],
    timeout: 300)
endforeach
test('mqtt_load', find_program('python3'), env: engine_environment,
  args: [files('../../perf/mqtt'), '--smoke', '--binary', wirebird_exe, '--load', mqtt_load],
  depends: control_exe, suite: ['system', 'mqtt'], timeout: 300)
if get_option('buildtype') == 'release' and get_option('march') == 'auto'
  test('mqtt_instructions', find_program('python3'), env: engine_environment,
    args: [files('../../perf/mqtt_instructions'), '--binary', wirebird_exe],
    depends: control_exe, suite: 'counts', timeout: 300)
endif
