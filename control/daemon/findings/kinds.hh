#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>

/// What is wrong in the tier: the rules, their memory, and /findingz. See README.md.
namespace wirebird::control::findings {

struct kind {
  std::string_view name;  ///< scripts and alerts rely on it
  bool is_critical = false;
  /// What other nodes report can refute it. /findingz therefore judges it anew, and takes only its
  /// age from the nodes.
  bool is_comparison = false;
  std::chrono::seconds onset{0};  ///< it is shown only after it has lasted so long
  std::string_view badge{};       ///< the summary of a critical one
  std::string_view counted{};     ///< the summary begins with a number and this noun
  std::string_view advice;
};

/// A link that ends is dialled again after about a second, and an engine starts in about as long.
inline constexpr std::chrono::seconds link_onset{3};

/// In the order in which they are listed. docs/findings.md has a row for each.
inline constexpr std::array kinds{
    kind{
        .name = "node_lost",
        .is_critical = true,
        .badge = "down",
        .counted = "node",
        .advice = "Read that node's log, check the network between the nodes, and start it again."},
    kind{.name = "node_silent",
         .is_critical = true,
         .badge = "down",
         .counted = "node",
         .advice = "Check whether its machine is frozen or cut off, and read its log."},
    kind{.name = "worker_stalled",
         .is_critical = true,
         .badge = "worker stalled",
         .advice = "Look for another process on the worker's core, or for a machine that swaps. "
                   "Restart the node if the stall lasts."},
    kind{.name = "ip_gateway_silent",
         .is_critical = true,
         .badge = "IP gateway down",
         .advice = "Check that router, its address and the link. /netz lists the node's addresses, "
                   "IP routes and neighbours."},
    kind{.name = "interest_refused",
         .is_critical = true,
         .badge = "subscriptions ignored",
         .advice = "The node's log names the cause. End the leak of subscriptions, which "
                   "/connz?sort=subs shows, or add memory."},
    kind{.name = "gateway_down",
         .is_critical = true,
         .onset = link_onset,
         .badge = "down",
         .counted = "link",
         .advice = "Check that the other cluster runs, and that its gateway port can be reached. "
                   "Both logs name a wrong password, certificate or name."},
    kind{.name = "leaf_remote_down",
         .is_critical = true,
         .onset = link_onset,
         .badge = "down",
         .counted = "link",
         .advice = "Check that the hub runs, and that its port for leaf nodes can be reached. Both "
                   "logs name a wrong password or certificate."},
    kind{.name = "jetstream_no_quorum",
         .is_critical = true,
         .is_comparison = true,
         .badge = "no quorum",
         .advice = "Start the missing nodes, or repair the routes to them."},
    kind{.name = "stream_no_quorum",
         .is_critical = true,
         .is_comparison = true,
         .badge = "no quorum",
         .advice = "Start the nodes that hold its other replicas, or repair the routes to them."},
    kind{.name = "consumer_no_quorum",
         .is_critical = true,
         .is_comparison = true,
         .badge = "no quorum",
         .advice = "Start the nodes that hold its other replicas, or repair the routes to them."},
    kind{.name = "engine_down",
         .is_critical = true,
         .onset = link_onset,
         .badge = "engine down",
         .advice = "Read the node's log lines that begin with `engine:`. An engine that recovers "
                   "large streams needs only time."},
    kind{.name = "engine_silent",
         .is_critical = true,
         .badge = "engine silent",
         .advice =
             "A hung engine is restarted by itself. If that does not happen, check the store's"
             " disk."},
    kind{.name = "disk_full",
         .is_critical = true,
         .badge = "disk full",
         .advice = "Enlarge the disk, or purge a stream. Do not delete files in store_dir."},
    kind{.name = "stream_full",
         .is_critical = true,
         .is_comparison = true,
         .badge = "full",
         .counted = "stream",
         .advice = "Raise that limit, or purge the stream. If it is a work queue, check why its "
                   "consumers do not empty it."},
    kind{.name = "stream_unavailable",
         .is_critical = true,
         .is_comparison = true,
         .badge = "unavailable",
         .counted = "stream",
         .advice = "Bring that node or its storage engine back. A stream with three replicas "
                   "survives the loss of one node."},
    kind{.name = "consumer_unavailable",
         .is_critical = true,
         .is_comparison = true,
         .badge = "unavailable",
         .counted = "consumer",
         .advice = "Bring that node or its storage engine back."},
    kind{.name = "service_silent",
         .is_critical = true,
         .is_comparison = true,
         .badge = "silent",
         .counted = "service instance",
         .advice = "Restart that program, or close its connection. While it stays subscribed, its "
                   "share of the requests times out."},
    kind{.name = "service_slow",
         .is_comparison = true,
         .advice =
             "Repair or restart that instance. It gets an equal share of the requests however "
             "slow it is."},
    kind{.name = "node_leaving", .advice = "If this stop is not planned, read the node's log."},
    kind{.name = "route_down",
         .onset = link_onset,
         .advice =
             "Start the server at that address, or remove the address from `routes`. Both logs"
             " name a wrong password, certificate or cluster name."},
    kind{.name = "leaf_node_lost",
         .is_comparison = true,
         .advice = "Read the leaf node's log, which says why it cannot connect. If it is gone for "
                   "good, this finding ends after an hour."},
    kind{.name = "cluster_misconfigured",
         .advice = "Give all servers of the cluster the same gateway block."},
    kind{.name = "discovery_failing",
         .advice = "Check that the name or the registry can be reached from that node. Existing "
                   "routes stay up."},
    kind{
        .name = "stream_degraded",
        .is_comparison = true,
        .advice = "Start the node of that replica, and stop no other node until it has caught up."},
    kind{
        .name = "consumer_degraded",
        .is_comparison = true,
        .advice = "Start the node of that replica, and stop no other node until it has caught up."},
    kind{.name = "consumer_behind",
         .is_comparison = true,
         .advice = "Check that an application reads and acknowledges its messages, or add readers. "
                   "Delete the consumer if it is unused."},
    kind{.name = "publishers_stalled",
         .advice =
             "Speed up or restart that subscriber, or bound the wait with max_publisher_wait."},
    kind{.name = "slow_consumer",
         .advice = "The subscriber has lost its backlog. Speed it up, or divide it into a queue "
                   "group. /connz?state=closed&abnormal=1 lists such connections."},
    kind{.name = "messages_dropped", .advice = "The metric wirebird_drops_total has the reason."},
    kind{.name = "worker_saturated",
         .onset = std::chrono::seconds(5),
         .advice =
             "A connection stays on one worker: reconnect busy clients, or give them more "
             "connections. If the server has several NICs, use the address of a NIC with idle "
             "workers."},
    kind{.name = "routes_saturate_worker",
         .advice =
             "If clients come through a balancer that ignores their source address, or need no"
             " order between publishers, raise connections_per_peer to the number of workers "
             "on the Wirebird servers at both ends."},
    kind{.name = "ring_overflow", .advice = "Raise rx_ring, or spread the load over more workers."},
    kind{.name = "bond_member_unjoined",
         .advice = "Add its switch port to the LACP channel of the other members."},
    kind{.name = "packet_loss",
         .advice = "Check the path to that client. If many clients are named, check the server's "
                   "link."},
    kind{.name = "flood",
         .is_comparison = true,
         .advice = "If that is not intended, repair the program, or give its user a rate_limit."},
    kind{.name = "publish_refused",
         .advice = "Correct the subject, or the permissions of the client's user. The node's log "
                   "names the user."},
    kind{.name = "no_subscriber",
         .advice = "Look for a misspelt subject, a wrong account, or a subscriber that is not "
                   "running."},
};

/// returns: null for a kind of a later release.
[[nodiscard]] constexpr const kind* find_kind(std::string_view name) noexcept {
  const auto* const found = std::ranges::find(kinds, name, &kind::name);
  return found != kinds.end() ? found : nullptr;
}

/// The name of a kind in a rule. A misspelt one does not compile.
struct known_kind {
  consteval known_kind(const char* name) : is(*find_kind(name)) {}
  const kind& is;
};

[[nodiscard]] constexpr std::string_view severity_name(bool is_critical) noexcept {
  return is_critical ? "critical" : "warning";
}

}  // namespace wirebird::control::findings
