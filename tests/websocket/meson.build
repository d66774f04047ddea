websocket_test = executable('websocket_test', 'deflater_test.cc', 'stage_test.cc',
  include_directories: root_include, cpp_args: test_args, dependencies: [websocket_dep, gtest_dep])
test('websocket', websocket_test, suite: 'unit', timeout: 120)

# The clients' own time is most of their test, so once is enough.
foreach name : ['differential', 'limits'] + (get_option('b_sanitize') == 'none' ? ['clients'] : [])
  test('websocket_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe],
    suite: ['system', 'websocket'], timeout: 600)
endforeach
