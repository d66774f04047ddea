#pragma once

#include "control/config/options.hh"
#include "protocol/server_info.hh"

#include <string>
#include <vector>

namespace wirebird::agent {

/// Where clients of other servers reach this one, `host:port`: what client_advertise says, else the
/// listener; for a listener on any address, one for each global address of the machine.
/// `identity`: with the host and port of INFO. Main thread.
[[nodiscard]] std::vector<std::string> own_client_urls(const config::options&,
                                                       const protocol::server_info& identity);
/// The same for WebSocket clients. requires: there is such a listener.
[[nodiscard]] std::vector<std::string> own_websocket_urls(const config::options&,
                                                          const protocol::websocket_info&);
/// Where other clusters reach this server, `host:port`. `port`: of the listener for gateways.
[[nodiscard]] std::string own_gateway_url(const config::options&, std::uint16_t port);
/// The same for leaf nodes.
[[nodiscard]] std::string own_leaf_url(const config::options&, std::uint16_t port);
/// The hosts that etcd and Consul may get for a listener on any address, the best one first.
/// client_advertise counts only if it is known to lead to this server, and not to a load balancer.
[[nodiscard]] std::vector<std::string> registered_hosts(const config::options&,
                                                        const protocol::server_info& identity);

/// A random name for a cluster that has none: 22 letters and digits.
[[nodiscard]] std::string new_cluster_name();

}  // namespace wirebird::agent
