net_test = executable('net_test',
  'formats_test.cc', 'ipv4_network_test.cc', 'lan_test.cc', 'link_arp_test.cc', 'link_icmp_test.cc',
  'link_input_test.cc', 'link_output_test.cc', 'link_random_test.cc', 'link_start_test.cc',
  'neighbours_test.cc', 'rate_limit_test.cc', 'link_addresses_test.cc', 'link_fragments_test.cc',
  'link_ipv6_test.cc', 'dhcp_test.cc', 'header_template_test.cc', 'send_limit_test.cc',
  'link_routers_test.cc', 'link_large_echo_test.cc',
  'gateway_watch_test.cc',
  include_directories: root_include, cpp_args: test_args,
  dependencies: [net_dep, sim_dep, gtest_dep],
  override_options: in_test_groups)
test('net_test', net_test, protocol: 'gtest', timeout: 90)

# The real binary, with Linux as its peer.
if have_port
  slow_clock = shared_module('slow_clock', 'slow_clock.cc',
    override_options: ['b_sanitize=none'])
  foreach name : ['addresses', 'dhcp', 'neighbours', 'ecn', 'routing', 'distance']
    test('net_' + name, find_program('python3'), args: files(name + '_test.py'),
      env: python_path + {'WIREBIRD_BINARY': wirebird_exe.full_path(),
        'WIREBIRD_SLOW_CLOCK': slow_clock.full_path(),
        'LSAN_OPTIONS': 'print_suppressions=0:suppressions='
          + meson.project_source_root() / 'tests/system/leaks.supp'},
      depends: [wirebird_exe, control_exe, slow_clock], suite: ['system', 'net'], timeout: 300)
  endforeach
endif
