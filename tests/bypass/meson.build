if have_port
  bypass_sim_test = executable('bypass_sim_test',
    'hardware.cc', 'simulation_test.cc', 'transfer.cc',
    include_directories: root_include, cpp_args: test_args + '-O1',
    dependencies: [memory_nic_dep, net_dep, tcp_dep, gtest_dep], override_options: in_test_groups)
  test('bypass_sim_test', bypass_sim_test, protocol: 'gtest', timeout: 180)

  # The real binary, with Linux as its peer.
  linux_client = {
    'env': python_path + {
      'WIREBIRD_BINARY': wirebird_exe.full_path(), 'WIREBIRD_CABLE': cable.full_path(),
      'LSAN_OPTIONS': 'print_suppressions=0:suppressions='
        + meson.project_source_root() / 'tests/system/leaks.supp'},
    'depends': [wirebird_exe, control_exe, cable],
    'timeout': 400,
  }
  test('bypass_linux_client', find_program('python3'), kwargs: linux_client, suite: 'system',
    args: [files('linux_client_test.py'),
      'test_tap_with_tso', 'test_tap_without_offloads', 'test_af_xdp'])
  # The emulated processor has no AVX-512.
  if march in ['x86-64-v2', 'x86-64-v3'] and get_option('b_sanitize') == 'none'
    test('bypass_linux_client_virtio', find_program('python3'), kwargs: linux_client,
      suite: ['system', 'cards'],
      args: [files('linux_client_test.py'), 'test_virtio_with_tso_from_the_arena'])
  endif
endif
