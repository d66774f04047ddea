net_sources = files(
  'address_plan.cc', 'formats/ipv4.cc', 'formats/ipv6.cc', 'link.cc', 'neighbours.cc',
  'transmitter.cc', 'address_keeper.cc', 'formats/arp.cc', 'formats/icmp.cc', 'formats/icmpv6.cc',
  'icmp_responder.cc', 'reassembly.cc', 'dhcp/client.cc', 'dhcp/lease_keeper.cc',
  'dhcp/message.cc',
  'router_list.cc', 'router_watch.cc', 'send_limit.cc', 'gateway_watch.cc')
net_lib = static_library('net', net_sources,
  include_directories: root_include, cpp_args: packet_path_args, dependencies: base_dep,
  override_options: as_one_unit)
net_dep = declare_dependency(link_with: net_lib, dependencies: base_dep)
