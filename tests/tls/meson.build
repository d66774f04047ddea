tls_world = files('world.cc')
test('tls', executable('tls_test', 'records_test.cc', 'stage_test.cc', tls_world,
  cpp_args: test_args, dependencies: [tls_dep, gtest_dep],
  override_options: in_test_groups),
  timeout: 120)

foreach name : ['certificates', 'gateways', 'leaf_nodes', 'ocsp_peers', 'ocsp_staples', 'options',
    'peers', 'routes']
  test('tls_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'tls'],
    timeout: 600)
endforeach

# Sanitizers have seen TLS in the scripts above.
if is_variable('system_test') and get_option('b_sanitize') == 'none'
  foreach transport : ['kernel', 'tap']
    test('tls_libraries_' + transport, find_program('python3'),
      args: [files('libraries_test.py'), system_test, transport], env: system_environment,
      depends: wirebird_exe, suite: ['system', 'tls'], timeout: 600)
  endforeach
endif
