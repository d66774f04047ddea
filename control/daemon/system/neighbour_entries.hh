#pragma once

#include "control/daemon/plane/snapshot.hh"
#include "control/daemon/system/active_servers.hh"

#include <cstdint>
#include <functional>
#include <map>
#include <string_view>

namespace wirebird::control {

/// Corrects the second entry that a nats-server with JetStream has for this node. On the loop.
///
/// nats-server lists servers by name. The node's STATSZ events make the entry NAME, and its route
/// makes the entry NAME-wirebird. A STATSZ event with that name, written to the route alone, sets
/// two properties of the second entry:
///
/// - A nats-server resizes a new meta group to the entries with JetStream as soon as one lacks it.
///   So the entry claims JetStream, unless the cluster has a server without storage, in which case
///   the claim would add a member. The claim ends only when all expected nodes are up, because the
///   nats-server would otherwise reduce its quorum too early.
/// - When a server falls silent, nats-server marks only one entry with its ID as offline, and that
///   must be NAME. So the second entry gets the neighbour's own ID, which is the only one that it
///   does not count as another active server.
class neighbour_entries {
 public:
  /// Sends a packet to wirebird. returns: false if the link is full.
  using sender = std::function<bool(std::string_view packet)>;

  /// Sends the event on each route that is new, or whose claim has changed.
  void update(const snapshot&, const active_servers&, const sender&);

 private:
  std::map<std::uint64_t, bool> claims_;  ///< that were sent, by route
};

}  // namespace wirebird::control
