foreach name : ['listener', 'racing'] + (have_port ? ['beside_nic'] : [])
  test('local_' + name, find_program('python3'), args: files(name + '_test.py'),
    env: pages_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'local'],
    timeout: 300)
endforeach
