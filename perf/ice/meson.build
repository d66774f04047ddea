# The root adds this folder after tests/, which has the fake NIC and the drivers' rings.
if is_variable('intel_drivers') and cpp.has_header('valgrind/callgrind.h')
  ice_target = {
    'include_directories': root_include, 'cpp_args': march_args + ['-O2'],
    'override_options': ['b_sanitize=none'] + as_one_unit, 'build_by_default': false}
  ice_clients = static_library('ice_clients', 'clients.cc', 'scenario.cc', 'tls_session.cc',
    '../load/mixed/traffic.cc', dependencies: openssl_dep, pic: true, kwargs: ice_target)
  socket_load = executable('socket_load', 'socket_load.cc', link_with: ice_clients,
    kwargs: ice_target)
  ice_model = shared_module('ice_model',
    'frames.cc', 'network.cc', 'preload.cc', 'rings.cc', 'worker_clock.cc',
    '../../tests/nics/intel/descriptors.cc', '../../tests/nics/intel/driver.cc',
    link_whole: fake_device, link_with: ice_clients, link_args: intel_link_args,
    dependencies: intel_drivers + [dpdk_dep, threads_dep], kwargs: ice_target)
  # Valgrind runs neither AVX-512 nor programs with clang's debug information.
  if get_option('buildtype') == 'release' and get_option('march') == 'auto'
    test('perf_ice', find_program('python3'), args: ice_test_script,
      env: {'PYTHONPATH': meson.project_source_root() / 'perf',
            'WIREBIRD_BUILD': meson.project_build_root()},
      depends: [wirebird_exe, control_exe, ice_model, socket_load], suite: ['system', 'nics'],
      timeout: 120)
  endif
endif
