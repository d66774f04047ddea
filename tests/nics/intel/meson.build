intel_environment = nics_environment
intel_rings = []
if host_machine.cpu_family() != 'x86_64'
  intel_environment.set('WIREBIRD_SKIP_REASON', 'the layouts of the drivers are those of x86-64')
elif not import('fs').read('layouts.hh').contains('// DPDK @0@\n'.format(dpdk_dep.version()))
  intel_environment.set('WIREBIRD_SKIP_REASON', 'important: the layout of DPDK ' +
    dpdk_dep.version() + ' is unknown; run tests/nics/intel/record_layout')
else
  dpdk_libraries = dpdk_dep.get_variable('libdir')
  intel_drivers = []
  foreach name : ['ixgbe', 'i40e', 'ice', 'iavf']
    intel_drivers += cpp.find_library('rte_net_' + name, dirs: dpdk_libraries, static: true)
  endforeach
  foreach name : ['common_iavf', 'bus_pci', 'bus_vdev']
    intel_drivers += cpp.find_library('rte_' + name, dirs: dpdk_libraries)
  endforeach
  # DPDK loads the same drivers as plug-ins, which must not see these copies.
  # mold 1.10 allocates memory without end for these arguments, so GNU ld links the library.
  intel_link_args = ['-fuse-ld=bfd', '-Wl,--exclude-libs,' +
    'librte_net_ixgbe.a:librte_net_i40e.a:librte_net_ice.a:librte_net_iavf.a']
  # These functions talk to the firmware or to the PF.
  foreach name : ['i40e_clear_lan_rx_queue_context', 'i40e_set_lan_rx_queue_context',
      'i40e_clear_lan_tx_queue_context', 'i40e_set_lan_tx_queue_context', 'i40e_switch_rx_queue',
      'ice_ena_vsi_txq', 'ice_dis_vsi_txq', 'iavf_switch_queue', 'iavf_disable_queues']
    intel_link_args += '-Wl,--wrap=@0@,--defsym=__wrap_@0@=firmware_agrees'.format(name)
  endforeach
  intel_rings = shared_module('intel_rings',
    'descriptors.cc', 'driver.cc', 'hardware.cc', 'ring_calls.cc', link_whole: fake_device,
    include_directories: root_include, cpp_args: march_args + ['-O1'], link_args: intel_link_args,
    dependencies: intel_drivers + [dpdk_dep, threads_dep],
    override_options: ['b_sanitize=none'] + in_groups)
  intel_environment.set('WIREBIRD_INTEL_RINGS', intel_rings.full_path())
endif
test('nics_intel_rings', find_program('python3'), args: files('rings_test.py'),
  env: intel_environment, suite: ['system', 'nics'], timeout: 600,
  depends: [wirebird_exe, control_exe, client_exe, wirebird_bench, intel_rings])
