#pragma once

#include "dataplane/accounts/account_table.hh"
#include "dataplane/auth/rules.hh"
#include "dataplane/base/time.hh"
#include "protocol/broker_options.hh"
#include "protocol/limits.hh"
#include "protocol/route/compression.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>

namespace wirebird::mqtt {
struct mqtt_rules;
}

namespace wirebird::broker {

/// What a worker knows about logins. An auth_client judges them.
struct login_rules {
  bool required = false;
  bool without_connect = false;  ///< a client without CONNECT is judged too (`no_auth_user`)
  bool is_announced = false;     ///< INFO has `auth_required` in spite of `without_connect`
  bool challenges = false;       ///< INFO has a nonce
  /// From the greeting until the verdict.
  duration timeout = std::chrono::seconds(2);
  /// If not zero, `timeout` ends with CONNECT, and the verdict may take this long.
  duration verdict_timeout{};
};

/// When a peer counts as dead.
struct peer_timeouts {
  duration ping_interval{};
  unsigned ping_max = 0;
  duration write_deadline{};
  bool is_deadline_strict = false;  ///< progress does not extend write_deadline
};

/// What a worker knows about routes.
struct route_rules {
  bool login_required = false;  ///< a peer sends CONNECT first
  /// From accepting a connection until its CONNECT.
  duration login_timeout = std::chrono::seconds(2);
  /// A peer that acknowledges nothing for so long loses its route; 0: as the transport decides.
  std::chrono::seconds user_timeout{};
  auth::permission imports;  ///< subjects whose interest peers learn
  auth::permission exports;  ///< subjects whose messages may go to peers
  peer_timeouts timeouts{};  ///< a member that is 0: as for clients
  protocol::compression_settings compression{protocol::compression_mode::not_supported};
  /// The most connections to one Wirebird peer, with the route; 0: FLOW is not offered.
  unsigned connections_max = 0;
  /// With so many workers, the server offers a connection for each direction; 0: it never does.
  unsigned separating_workers_min = 0;

  [[nodiscard]] bool separates_directions(std::size_t workers) const noexcept {
    return separating_workers_min != 0 && workers >= separating_workers_min;
  }
};

/// What a worker knows about gateways to other clusters.
struct gateway_rules {
  std::string name;          ///< of this cluster; empty: the server has no gateways
  std::string reply_prefix;  ///< `_GR_.CLUSTER.SERVER.` of this server
  duration login_timeout = std::chrono::seconds(2);  ///< as in route_rules

  [[nodiscard]] bool is_on() const noexcept { return !name.empty(); }
};

struct leaf_rules;

/// The configuration of a broker: one immutable, numbered snapshot that all workers share and that
/// outlives their brokers. Defaults are nats-server's.
struct options : protocol::broker_client_options {
  std::uint64_t generation = 1;  ///< of the configuration that this snapshot was made from
  /// Enforced up to control_line_bytes_max and messages_per_arena_min.
  protocol::limits limits;
  std::uint32_t max_subscriptions = 0;  ///< of one client; 0: no limit
  /// Heap memory of the process beyond which clients get no more (heap_rules.hh).
  std::size_t heap_bytes_max = std::numeric_limits<std::size_t>::max();
  duration websocket_ping_interval{};  ///< 0: ping_interval
  bool trace = false;                  ///< events hear of every operation
  std::uint32_t traced_bytes_max = 0;  ///< of a payload then; 0: all, up to trace_bytes_max
  bool traces_headers_only = false;
  login_rules local_login;  ///< on the Unix socket
  login_rules login;
  login_rules websocket_login;
  login_rules mqtt_login;
  std::shared_ptr<const wirebird::mqtt::mqtt_rules> mqtt;  ///< null: there is no MQTT listener
  route_rules route;
  gateway_rules gateway;
  /// Null: the server has no leaf nodes. Once set, it is set in all later snapshots.
  std::shared_ptr<const leaf_rules> leaf;
  std::shared_ptr<const accounts::account_table> account_table =
      accounts::account_table::of_defaults();
  std::string service_prefix = "$SRV";  ///< of the subjects on which services are discovered
  /// Added to an instant, it gives the time since 1970.
  duration wall_clock_offset{};

  duration gateway_write_deadline{};  ///< 0: see link_deadline_factor
  duration leaf_write_deadline{};     ///< likewise
  bool is_deadline_strict = false;    ///< as in peer_timeouts, like the next two
  bool is_gateway_deadline_strict = false;
  bool is_leaf_deadline_strict = false;
  /// The server has neither routes nor gateways, so the name of its cluster is only a label.
  bool is_standalone = false;
};

/// A control line and a sid from another one fill one arena block at most when they meet in a
/// MSG line. Larger limits than this act as this.
inline constexpr std::uint32_t control_line_bytes_max = 31 * 1024;

/// The arena holds at least so many messages of max_payload; a larger max_payload acts as, and INFO
/// says, what fits.
inline constexpr std::uint32_t messages_per_arena_min = 4;
constexpr std::uint32_t storable_payload(std::uint32_t bytes, std::size_t arena_bytes) noexcept {
  const std::size_t most = arena_bytes / messages_per_arena_min;
  return bytes > most ? static_cast<std::uint32_t>(most) : bytes;
}

}  // namespace wirebird::broker
