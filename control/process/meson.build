process_deps = [os_dep, protocol_dep, asio_dep, cap_ng_dep, dependency('libseccomp')]
process_lib = static_library('process',
  'helper_process.cc', 'own_log.cc', 'packet.cc', 'sandbox.cc', 'shortage.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: process_deps, override_options: control_groups)
process_dep = declare_dependency(link_with: process_lib, dependencies: process_deps)
