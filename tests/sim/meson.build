sim_lib = static_library('sim', 'lan.cc', 'numbered_messages.cc', 'transit.cc', 'wire.cc',
  include_directories: root_include, cpp_args: test_args, dependencies: base_dep,
  override_options: in_test_groups)
sim_dep = declare_dependency(link_with: sim_lib, dependencies: base_dep)

# What knows TCP's wire form.
sim_tcp_lib = static_library('sim_tcp', 'segment_rules.cc',
  include_directories: root_include, cpp_args: test_args, dependencies: tcp_dep)
sim_tcp_dep = declare_dependency(link_with: sim_tcp_lib, dependencies: [sim_dep, tcp_dep])

# The same wire between real interfaces; perf/run wan measures servers through it.
cable = executable('cable', 'cable.cc', include_directories: root_include, cpp_args: test_args,
  dependencies: sim_dep, build_by_default: false)
