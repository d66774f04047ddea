proxy_lib = static_library('proxy', 'proxy_acceptor.cc', 'proxy_connection.cc',
  'trusted_senders.cc', 'tunnel_stage.cc',
  include_directories: root_include, cpp_args: packet_path_args,
  dependencies: [base_dep, protocol_dep, stream_dep],
  override_options: in_groups)
proxy_dep = declare_dependency(link_with: proxy_lib,
  dependencies: [base_dep, protocol_dep, stream_dep])
