#pragma once

#include "control/daemon/monitor/traffic/history.hh"
#include "control/daemon/tier/leaf_roll.hh"

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control::tier {

/// One moment on both clocks.
struct moment {
  std::chrono::steady_clock::time_point steady{};
  std::int64_t wall_ns = 0;  ///< since 1970
};

[[nodiscard]] inline moment read_clocks() {
  const std::chrono::nanoseconds wall = std::chrono::system_clock::now().time_since_epoch();
  return {std::chrono::steady_clock::now(), wall.count()};
}

enum class node_state : std::uint8_t {
  up,
  leaving,  ///< in lame duck mode, or shutting down
  silent,   ///< still linked, but it has stopped answering
  lost,     ///< its links ended without notice
  left,     ///< they ended after it had announced that
};

/// All connections of one kind between two nodes, as one of them reports them.
struct node_link {
  std::string rtt;
  std::uint64_t in_msgs = 0;
  std::uint64_t out_msgs = 0;
  std::uint64_t pending_bytes = 0;
  // Only routes between Wirebird servers have the next three.
  std::uint64_t flow_connections = 0;
  std::uint64_t waits = 0;  ///< in both directions
  bool is_silent = false;
  std::uint64_t in_msgs_per_second = 0;
  std::uint64_t out_msgs_per_second = 0;
};

struct link_report {
  std::map<std::string, node_link> by_peer;  ///< by the id of the other node
  moment time;
};

/// A link that a server should have, or has had until recently.
struct down_link {
  std::string kind{};  ///< route, gateway or leaf
  std::string from{};  ///< id of that server
  std::string to{};    ///< id of the other end; empty if it is unknown
  std::string name{};  ///< of the other cluster or the leaf node, or the addresses that are dialled
  std::string account{};
  std::string error{};
  std::int64_t since_ns = 0;  ///< 0: unknown
  bool is_configured = false;
  bool has_never_connected = false;
  bool is_accepted = false;  ///< a leaf node had dialled that server
};

/// What a server's answers say about the links that it should have; see down_links.hh.
struct link_facts {
  bool is_reported = false;  ///< its NODEZ has the next two, so the rest need not be compared
  std::vector<down_link> dialled_down;
  leaf_roll::times lost_leaves;
  std::set<std::string> gateways;  ///< the clusters in its configuration
  std::set<std::string> connected_gateways;
  std::string first_remote;  ///< an address of its first leaf remote
  leaf_roll leaves;
};

/// Which viewers a server's own monitoring port would admit.
struct monitor_access {
  bool is_known = false;
  bool is_public = false;  ///< it has a monitoring port on an address other than loopback
  /// `monitor_allow`; nothing for a Wirebird server that has not reported it.
  std::optional<std::vector<std::string>> allowed;
  bool needs_login = false;
};

/// Counts of a STATSZ message, from which the next one gives rates.
struct traffic_counts {
  using counts = std::array<std::uint64_t, 4>;  ///< the first columns of history_point

  counts total{};
  std::map<std::string, counts> links;  ///< parts of `total`
  moment time;
};

/// A server of the tier, or a leaf node or cluster that is known only from the links to it.
struct node {
  std::string id{};
  std::string name{};
  std::string cluster{};
  std::string kind = "unknown";
  std::string version{};
  std::string reporter{};  ///< id of a server with a link to it; empty for a server
  std::string host{};      ///< of its client port or, if that has all addresses, of a route to it
  std::uint64_t port = 0;  ///< for clients; 0 until its VARZ has arrived
  node_state state = node_state::up;
  std::int64_t since_ns = 0;  ///< when it entered that state

  bool is_server = false;   ///< it has sent a message in the system account
  bool had_route = false;   ///< to this server; then no other link counts
  bool was_linked = false;  ///< so that the end of its links means its loss
  bool is_leaving = false;
  bool serves_streamz = false;
  unsigned unanswered = 0;  ///< rounds of requests
  std::chrono::steady_clock::time_point unanswered_since{};

  monitor_access access{};
  std::map<std::string, link_report> links{};    ///< by kind: route, leaf, gateway
  std::map<std::string, std::string> members{};  ///< of its object in /tierz, as JSON
  std::optional<traffic_counts> counts{};
  std::deque<history_point> history{};  ///< from STATSZ, for a server without /historyz
  link_facts wanted_links{};
  std::string findings{};  ///< JSON of those that it has made itself; empty if it makes none
  /// When it last answered each kind of request that a round makes.
  std::map<std::string, std::chrono::steady_clock::time_point, std::less<>> answer_times{};

  /// Whether its answer to this kind of request is recent enough to describe the present. Rounds
  /// ask for some kinds only every 1.5 s, and a hung storage engine delays some answers by 2 s.
  [[nodiscard]] bool has_answered(std::string_view request, moment now) const {
    const auto found = answer_times.find(request);
    return found != answer_times.end() && now.steady - found->second < std::chrono::seconds(6);
  }
  [[nodiscard]] bool is_gone() const noexcept {
    return state == node_state::lost || state == node_state::left;
  }
  [[nodiscard]] bool has_insight() const { return members.contains("traffic"); }
};

}  // namespace wirebird::control::tier
