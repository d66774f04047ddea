steering_lib = static_library('steering', 'flow_director.cc', 'steered_queue.cc', 'toeplitz.cc',
  'flow_table.cc',
  include_directories: root_include, cpp_args: packet_path_args,
  dependencies: [net_dep, crossing_dep],
  override_options: in_groups)
steering_dep = declare_dependency(link_with: steering_lib, dependencies: [net_dep, crossing_dep])
