test('client_parser', executable('parser_test', 'parser_test.cc', cpp_args: test_args,
  link_with: client_lib, dependencies: [protocol_dep, base_dep, gtest_dep]), timeout: 60)

# The shared libraries, through their public headers.
client_driver = executable('driver', 'allocations.cc', 'driver.cc', cpp_args: test_args,
  dependencies: libwirebird_dep)
random_calls = executable('random_calls', 'random_calls.cc', cpp_args: test_args,
  dependencies: libwirebird_dep)
client_test_needs = [client_driver, random_calls, wirebird_exe, control_exe, client_exe,
  wirebird_bench]
client_test_environment = pages_environment
client_test_environment.set('WIREBIRD_DRIVER', client_driver.full_path())
client_test_environment.set('WIREBIRD_RANDOM_CALLS', random_calls.full_path())
client_test_environment.set('WIREBIRD_NIC_LIBRARY', client_libraries[-1].full_path())
client_tests = ['calls', 'certificates', 'failover', 'jetstream', 'lame_duck', 'library',
  'lifetime', 'random_calls', 'requests', 'tier', 'urls']
foreach name : client_tests + (have_port ? ['own_stack'] : [])
  test('client_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: client_test_environment, depends: client_test_needs, suite: 'system', timeout: 300)
endforeach
test('short_client_library', find_program('python3'),
  args: [files('library_test.py'), 'test_messages_requests_and_drain'],
  env: client_test_environment, depends: client_test_needs, suite: ['system', 'short'],
  timeout: 300)
