# Input that has reached the server is processed, however its connection ends.
foreach name : ['clients', 'links', 'planned_stop', 'rolling_stop', 'balanced_stop']
  test('ends_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe],
    suite: ['system', 'ends'], timeout: 300)
endforeach
