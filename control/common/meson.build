# The configuration links only this part.
common_text_lib = static_library('common_text', 'go_text.cc', 'host_port.cc',
  include_directories: root_include, cpp_args: control_args, dependencies: protocol_dep,
  override_options: control_groups)

# The commands link only this part, which does not need the sandbox.
common_lib = static_library('common',
  'http_client.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: [os_dep, event_loop_dep, protocol_dep, asio_dep], override_options: control_groups)
common_dep = declare_dependency(link_with: [common_lib, common_text_lib, secret_file_lib],
  dependencies: [os_dep, event_loop_dep, protocol_dep, asio_dep])

common_async_lib = static_library('common_async',
  'broker_client.cc', 'connection_source.cc', 'dns.cc', 'networks.cc', 'query.cc',
  'resolver.cc', 'web_origins.cc',
  include_directories: root_include, cpp_args: control_args,
  dependencies: [common_dep, process_dep], override_options: control_groups)
common_async_dep = declare_dependency(link_with: common_async_lib,
  dependencies: [common_dep, process_dep, cpp.find_library('resolv')])
