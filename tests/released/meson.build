test('released_names', find_program('python3'), args: files('names_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe, client_exe, wirebird_bench],
  suite: ['system', 'control'], timeout: 300)
test('released_stores', find_program('python3'), args: files('stores_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'engine'],
  timeout: 300)
test('released_limits', find_program('python3'), args: files('limits_test.py'),
  env: pages_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'engine'],
  timeout: 60)

# The test compiles its programs without sanitizers, so they could not load a library that has them.
if get_option('b_sanitize') == 'none'
  released_library_environment = pages_environment
  released_library_environment.set('WIREBIRD_LIBRARIES', meson.project_build_root() / 'client/api')
  released_library_environment.set('WIREBIRD_HAVE_PORT', have_port ? 'yes' : 'no')
  test('released_library', find_program('python3'), args: files('library_test.py'),
    env: released_library_environment, depends: [wirebird_exe, control_exe, client_libraries],
    suite: 'system', timeout: 300)
endif
