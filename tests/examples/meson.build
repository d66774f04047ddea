# The walk-throughs judge themselves. They run once, with the release build. All of them take
# their screenshot in the same way, so only one starts a browser.
if get_option('buildtype') == 'release'
  example_runner = files('../../tools/examples/run')
  example_test = {'env': {'WIREBIRD_BINARY': wirebird_exe.full_path()},
    'depends': [wirebird_exe, control_exe, client_exe, desk_example],
    'suite': ['system', 'examples'],
    'timeout': 300}
  foreach story : ['registry', 'hello', 'potato', 'balancer', 'swarm', 'streams', 'regions', 'desk']
    screenshot = story == 'hello' ? ['--screenshot', meson.current_build_dir() / 'hello.png'] : []
    test('example_' + story, find_program('python3'), kwargs: example_test,
      args: [example_runner, story, screenshot]
        + (get_option('dpdk').disabled() ? ['--sockets'] : []))
  endforeach
  test('example_interrupted', find_program('python3'), kwargs: example_test,
    args: [files('interrupt_test.py'), example_runner])
endif
