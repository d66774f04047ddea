// The nodes behind the addresses of a run, and the routes between them. One thread.
#pragma once

#include "perf/load/options.hh"
#include "protocol/server_info.hh"

#include <vector>

namespace wirebird::load {

struct found_node {
  protocol::server_info info;
  bool is_secure = false;  ///< the connection has negotiated TLS
};

/// Connects again and again, because a load balancer leads to several nodes. `is_only_address`:
/// the user has named no other node of this cluster, so a balancer is likely and worth a longer
/// search. returns: at least one node, and at most 64. throws: std::runtime_error if the first
/// connection fails.
[[nodiscard]] std::vector<found_node> find_nodes(const server_address&, bool is_only_address);

/// Waits until each node with publishers knows the subscriptions that the other nodes have now.
/// It does nothing if the run uses only one node. throws: start_error.
void wait_for_routes(const options&, nanoseconds patience = 10 * nanoseconds_per_second);

}  // namespace wirebird::load
