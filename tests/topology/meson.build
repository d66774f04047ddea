foreach name : ['comparison', 'imports', 'loops', 'previous', 'single_copy']
  test('topology_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'topology'],
    timeout: 300)
endforeach
