relay_lib = static_library('relay', 'link.cc', 'relay.cc',
  include_directories: root_include, cpp_args: packet_path_args, dependencies: stream_dep,
  override_options: in_groups)
relay_dep = declare_dependency(link_with: relay_lib, dependencies: stream_dep)
