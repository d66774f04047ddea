if have_port
  memory_nic_lib = static_library('memory_nic', 'memory_nic.cc', include_directories: root_include,
    cpp_args: packet_path_args, dependencies: [port_dep, dpdk_dep])
  memory_nic_dep = declare_dependency(link_with: memory_nic_lib, dependencies: port_dep)
  nic_path = executable('nic_path', 'client.cc', 'main.cc', 'server.cc', 'workload.cc',
    include_directories: root_include, cpp_args: off_path_args + ['-fno-rtti'],
    link_with: mixed_traffic_lib,
    dependencies: [memory_nic_dep, worker_dep, steering_dep], override_options: in_groups)
  # Short runs, which fail on any wrong byte.
  foreach name, arguments : {
    'fan_out': ['subs=20', 'workers=2', 'count=20000', 'late=1'],
    'no_offloads': ['size=65536', 'offloads=0', 'count=50'],
    'ticks': ['ticks=1', 'pubs=8', 'count=5000'],
    'requests': ['requests=20', 'count=500'],
  }
    test('nic_path_' + name, nic_path, args: arguments, suite: 'perf', timeout: 60)
  endforeach
endif
