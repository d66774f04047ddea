#pragma once

#include "control/config/nic_options.hh"
#include "dataplane/net/address_plan.hh"
#include "dataplane/port/nic_spec.hh"
#include "dataplane/port/own_traffic.hh"

#include <string>
#include <vector>

namespace wirebird::port {
class port;
}

namespace wirebird::agent {

class dhcp_session;

/// The addresses of a port, as each room wants to know them.
struct port_addresses {
  net::link_options link;
  port::own_traffic traffic;
  std::vector<ip_address> all;
  std::vector<std::string> warnings;
  std::string fault;  ///< one sentence on why the port cannot have them, or empty
};

/// Holds the configured addresses against those of the kernel, which may share the first one.
/// Without any, the first IPv4 address of the kernel's interface is ours. The routes of that
/// interface are ours, too, unless the address is leased. Before there is a lease, the result only
/// serves to open the port. Main thread.
[[nodiscard]] port_addresses addresses_for(const config::nic_options&, const port::nic_spec&,
                                           std::vector<static_route> leased_routes = {});

/// Waits for a lease on the open port, and shares its address with the kernel if `host=` asks for
/// that. A configured IPv4 gateway takes precedence over that of the lease.
[[nodiscard]] port_addresses leased_addresses(const config::nic_options&, const port::nic_spec&,
                                              port::port&, dhcp_session&);

}  // namespace wirebird::agent
