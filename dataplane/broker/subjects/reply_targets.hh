#pragma once

#include "dataplane/base/check.hh"
#include "protocol/route/gateway.hh"

#include <string>
#include <string_view>

/// A message on `_GR_.CLUSTER.SERVER.subject` goes to the one link that leads to that server,
/// whatever its account and despite subscriptions to `>`. Each such link has an entry in the
/// subject table, so all workers find it. The entry's subject has a blank, which keeps every client
/// and every peer from naming it.
namespace wirebird::broker {

inline constexpr std::string_view reply_target_mark = "_GR_. ";

/// The entry of the gateway to a cluster or, with `server_hash`, of the route to one of its
/// servers.
[[nodiscard]] inline std::string reply_target(std::string_view cluster_hash,
                                              std::string_view server_hash = {}) {
  return std::string(reply_target_mark).append(cluster_hash).append(server_hash);
}

/// The entry of the route to the server that a reply names. requires: is_routed_reply().
[[nodiscard]] inline std::string route_target_of(std::string_view reply) {
  WIREBIRD_ASSERT(protocol::is_routed_reply(reply));
  return reply_target(protocol::cluster_hash_of(reply), protocol::server_hash_of(reply));
}

}  // namespace wirebird::broker
