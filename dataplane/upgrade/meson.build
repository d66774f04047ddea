upgrade_sources = files('upgrade.cc')
upgrade_lib = static_library('upgrade', upgrade_sources,
  include_directories: root_include, cpp_args: off_path_args,
  dependencies: [base_dep, openssl_dep, protocol_dep,
    dependency('boost', version: '>=1.81', include_type: 'system')])
upgrade_dep = declare_dependency(link_with: upgrade_lib, dependencies: [base_dep, openssl_dep])
