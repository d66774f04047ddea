foreach name : ['accounts', 'clusters', 'engine', 'jetstream', 'monitoring', 'options', 'requests',
  'tiers', 'url', 'preload']
  test('resolver_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'resolver'],
    timeout: 240)
endforeach

test('resolver_threads', find_program('python3'), args: files('threads_test.py'),
  env: pages_environment, depends: wirebird_exe, suite: ['system', 'resolver'] + threads_suite,
  timeout: 120)
