# `jetstream`, with real releases of nats-server as the storage engine.
engine_environment = pages_environment
engine_programs = [wirebird_exe, control_exe]
engine_scripts = ['start', 'store', 'accounts', 'sites', 'settled', 'server_object']
engine_scripts += ['client_counters', 'trace_names']
engine_scripts += ['options', 'streamz', 'trouble', 'link', 'reload', 'migration', 'small_memory']
if have_port
  engine_environment.set('WIREBIRD_HAVE_PORT', 'yes')
endif
if nats_dep.found()
  libnats_calls = executable('libnats_calls', 'libnats_calls.cc', cpp_args: test_args,
    dependencies: nats_dep, override_options: 'b_sanitize=none')
  engine_environment.set('WIREBIRD_LIBNATS_CALLS', libnats_calls.full_path())
  engine_programs += libnats_calls
  engine_scripts += 'clients'
endif
engine_scripts += ['quorum', 'outages', 'lame_duck', 'store_rights']
engine_scripts += ['traffic', 'flood', 'comparison', 'signals']
engine_scripts += ['api_imports', 'health', 'hung_disk', 'reload_steps', 'identity', 'trace_memory']
engine_scripts += ['isolation', 'order', 'link_order', 'publish_order', 'bulk_load']
engine_scripts += ['default_store', 'stop', 'long_stop', 'full_disk']
foreach name : engine_scripts
  test('engine_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: engine_environment, depends: engine_programs, suite: ['system', 'engine'], timeout: 300)
endforeach
foreach name : ['deleted_subjects', 'leaving_statsz', 'push_inboxes', 'server_table',
    'storage_claim', 'stream_subjects']
  test(name, executable(name + '_test', name + '_test.cc',
    cpp_args: test_args, dependencies: [engine_dep, gtest_dep, gmock_dep]), suite: 'unit')
endforeach
test('engine_ordering', find_program('python3'), args: files('ordering/delayed_test.py'),
  env: engine_environment, depends: engine_programs, suite: ['system', 'engine'], timeout: 120)
foreach name : ['hold', 'power']
  test('engine_' + name, find_program('python3'), args: files('durability' / name + '_test.py'),
    env: engine_environment, depends: engine_programs, suite: ['system', 'engine'], timeout: 120)
endforeach
