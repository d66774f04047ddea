crossing_lib = static_library('crossing', 'byte_ring.cc', 'mesh.cc', 'records.cc',
  'interest_table.cc',
  include_directories: root_include, cpp_args: packet_path_args + fuzzer_guide_args,
  dependencies: base_dep, override_options: in_groups)
crossing_dep = declare_dependency(link_with: crossing_lib, dependencies: base_dep)
