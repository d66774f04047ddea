#pragma once

#include "control/common/http_client.hh"

#include <cstdint>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

/// Finds the addresses at which a node of a cluster serves clients and monitoring. A route shows
/// only the node's address on the cluster network, and an announced address may belong to another
/// network or to a load balancer. So each candidate is tried until the node itself answers.
namespace wirebird::commands {

/// What one server, the entry, says about a node, which may be the entry itself.
struct node_report {
  std::string id{};
  std::string name{};
  std::string
      seen_host{};  ///< the other end of the route, or the host at which the entry was asked
  /// The client addresses that this node announces, and no other node does.
  std::vector<control::host_port> announced{};
  /// Client addresses of the cluster that the entry does not attribute to any node.
  std::vector<control::host_port> unattributed{};
  bool is_entry = false;
  bool is_leaving = false;
};

/// returns: the entry, and then each of its peers once.
[[nodiscard]] std::vector<node_report> reported_nodes(const std::string& entry_host,
                                                      const boost::json::value& varz,
                                                      const boost::json::value& routez);

struct node_addresses {
  control::host_port client{};
  control::host_port monitor{};
  /// One for each of these addresses at which the node was not reached; it is then a guess.
  std::vector<std::string> warnings{};
};

struct address_search {
  control::http_endpoint entry;
  tls_files tls;
  boost::json::value entry_varz;
  /// Without this, only monitoring counts, and a node that the entry can ask is not contacted.
  bool wants_clients = false;

  /// Waits for a few connections. Any thread.
  [[nodiscard]] node_addresses find(const node_report&) const;
};

}  // namespace wirebird::commands
