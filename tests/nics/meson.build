if have_port
  fake_device = static_library('fake_device',
    'fake/device.cc', 'fake/ethdev_calls.cc', 'fake/flow_calls.cc', 'fake/machine_calls.cc',
    'fake/packet.cc', 'fake/profile.cc', 'fake/receive.cc', 'fake/send.cc',
    'fake/link_calls.cc',
    include_directories: root_include, cpp_args: march_args + ['-O1'], pic: true,
    dependencies: [dpdk_dep, threads_dep],
    override_options: ['b_sanitize=none'] + in_groups)
  # The server loads it by LD_PRELOAD, in front of a sanitizer's runtime too.
  fake_nic = shared_module('fake_nic', 'fake/ring_calls.cc', link_whole: fake_device,
    include_directories: root_include, cpp_args: march_args + ['-O1'],
    dependencies: [dpdk_dep, threads_dep], override_options: ['b_sanitize=none'])
  vhost_switch = executable('vhost_switch', 'vhost_switch.cc', cpp_args: march_args + ['-O1'],
    dependencies: [dpdk_dep, threads_dep], override_options: ['b_sanitize=none'])
  tap_members = shared_module('tap_members', 'tap_members.cc', 'harsh_members.cc',
    cpp_args: march_args + ['-O1'], dependencies: dpdk_dep,
    override_options: ['b_sanitize=none'])
  nics_environment = pages_environment
  nics_environment.set('WIREBIRD_FAKE_NIC', fake_nic.full_path())
  nics_environment.set('WIREBIRD_VHOST_SWITCH', vhost_switch.full_path())
  nics_environment.set('WIREBIRD_TAP_MEMBERS', tap_members.full_path())
  subdir('intel')
  test('nics_bonds', find_program('python3'), args: files('bonds_test.py'), env: nics_environment,
    depends: [wirebird_exe, control_exe, tap_members], suite: ['system', 'nics'], timeout: 600)
  foreach name : ['virtio_user', 'dscp', 'several', 'ovs_dpdk', 'interface', 'isolated_cores']
    test('nics_' + name, find_program('python3'), args: files(name + '_test.py'),
      depends: [wirebird_exe, control_exe, client_exe, wirebird_bench, vhost_switch],
      env: nics_environment, suite: ['system', 'nics'], timeout: 600)
  endforeach
  foreach name : ['profiles', 'setup', 'events', 'drivers', 'tails', 'clouds', 'dial_ports']
    test('nics_' + name, find_program('python3'), args: files(name + '_test.py'),
      env: nics_environment, depends: [wirebird_exe, control_exe, fake_nic],
      suite: ['system', 'nics'], timeout: 600)
  endforeach
  # Its workers take a CPU from every other test.
  test('nics_real_time', find_program('python3'), args: files('real_time_test.py'),
    env: nics_environment, depends: [wirebird_exe, control_exe], suite: ['system', 'nics'],
    timeout: 60, is_parallel: false)
  test('nics_spread', find_program('python3'), args: files('spread_test.py'),
    env: nics_environment, depends: [wirebird_exe, control_exe, fake_nic],
    suite: ['system', 'nics'], timeout: 600)
  test('nics_verify', find_program('python3'), args: files('verify_test.py'),
    env: nics_environment, suite: ['system', 'nics'], timeout: 600,
    depends: [wirebird_exe, control_exe, client_exe, wirebird_bench, fake_nic])
endif
