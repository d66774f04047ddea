# These pack the release build.
if get_option('buildtype') == 'release' and march == 'x86-64-v2' and have_port
  foreach name : ['install', 'package', 'image', 'stock_root', 'fresh_root', 'stack', 'helm',
      'systemd']
    test('packaging_' + name, find_program('python3'), args: files(name + '_test.py'),
      env: python_path + {'WIREBIRD_BUILD': meson.project_build_root()},
      depends: installed_targets, suite: ['system', 'packaging'], timeout: 300)
  endforeach
endif

test('run_script', find_program('python3'), suite: 'lint',
  args: files('run_test.py'), env: python_path, timeout: 60)
test('toolchain', find_program('python3'), suite: 'lint',
  args: files('toolchain_test.py'), env: python_path, timeout: 30)
test('engine_notice', find_program('python3'), suite: 'lint',
  args: files('engine_notice_test.py'), env: python_path, timeout: 60)
run_script_environment = pages_environment
run_script_environment.set('WIREBIRD_HAVE_PORT', have_port ? 'yes' : 'no')
test('run_script_server', find_program('python3'), args: files('run_server_test.py'),
  env: run_script_environment, depends: [wirebird_exe, control_exe], suite: 'system', timeout: 120)
