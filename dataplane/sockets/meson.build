# <linux/tcp.h> knows more than <netinet/tcp.h> and cannot stand beside it.
kernel_facts_lib = static_library('kernel_facts', 'kernel_facts.cc',
  include_directories: root_include, cpp_args: packet_path_args, dependencies: stream_dep)
sockets_lib = static_library('sockets',
  'connection.cc', 'connection_io.cc', 'dialer.cc', 'poller.cc', 'read_block.cc',
  'socket_address.cc', 'socket_error.cc', 'transport.cc', 'transport_state.cc',
  'unread_input.cc', 'listening/accept_balancer.cc', 'listening/accept_rests.cc',
  'listening/descriptor_message.cc', 'listening/listener.cc',
  'connection_local.cc', 'rings/ring_channel.cc', 'rings/ring_poller.cc', 'kernel_route.cc',
  'quiet_watcher.cc', 'send_batch.cc', 'send_ring.cc', 'peer_cpu.cc',
  include_directories: root_include, cpp_args: packet_path_args,
  dependencies: [stream_dep, dependency('liburing', version: '>=2.3')],
  link_with: [kernel_facts_lib, netlink_lib], override_options: as_one_unit)
sockets_dep = declare_dependency(link_with: [sockets_lib, kernel_facts_lib],
  dependencies: stream_dep)
