# What the commands, wirebird-bench and the shared libraries of api/ have in common.
client_include = [root_include, include_directories('include')]
client_lib = static_library('client',
  'channel/shm_channel.cc', 'channel/socket_channel.cc', 'channel/tls_channel.cc', 'connection.cc',
  'dialer.cc', 'login.cc', 'migration.cc', 'name_lookup.cc', 'operation.cc', 'operation_stream.cc',
  'reply_inbox.cc', 'route_barrier.cc', 'server_pool.cc', 'server_url.cc', 'session.cc',
  'session_failover.cc', 'settings.cc', 'waiting.cc', 'port_probe.cc',
  'protocol_check.cc', 'server_errors.cc', 'session_calls.cc', 'session_end.cc',
  'session_subscriptions.cc', 'dispatcher.cc', 'calls/call_table.cc', 'calls/caller.cc',
  'calls/denial_matcher.cc', 'jetstream/bucket_watch.cc', 'jetstream/reader.cc',
  'jetstream/replies.cc', 'jetstream/store_calls.cc',
  include_directories: client_include, cpp_args: march_args + flatten_args,
  gnu_symbol_visibility: 'hidden',
  dependencies: [signing_dep, openssl_dep], link_with: [certificates_lib, secret_file_lib],
  # As one unit, the path of a message is inlined.
  override_options: get_option('group_size') == 1 ? [] : ['unity=on', 'unity_size=100'])

own_stack_lib = static_library('own_stack',
  have_port ? ['nic/port_stack.cc', 'nic/tcp_channel.cc'] : 'nic/port_stack_missing.cc',
  include_directories: client_include, cpp_args: march_args, gnu_symbol_visibility: 'hidden',
  dependencies: [port_dep, net_dep, tcp_dep], override_options: in_groups)

install_headers('include/wirebird.h', 'include/wirebird.hh')
install_data('examples/subscribe.c', 'examples/request.cc', 'examples/CMakeLists.txt',
  install_dir: get_option('datadir') / 'doc/libwirebird-dev/examples')
