accounts_lib = static_library('accounts',
  'account_table.cc',
  'exports.cc',
  'imported_subjects.cc',
  include_directories: root_include, cpp_args: packet_path_args,
  dependencies: [auth_dep, base_dep, protocol_dep], override_options: in_groups)
accounts_dep = declare_dependency(link_with: accounts_lib,
  dependencies: [auth_dep, base_dep, protocol_dep])
