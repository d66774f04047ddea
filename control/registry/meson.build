# Servers in etcd and Consul, and the descriptions of services.
registry_deps = [common_dep]
registry_lib = static_library('registry',
  'cluster_types.cc', 'consul.cc', 'etcd.cc', 'instance.cc', 'registry.cc', 'types.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: registry_deps, override_options: control_groups)
registry_dep = declare_dependency(link_with: registry_lib, dependencies: registry_deps)
