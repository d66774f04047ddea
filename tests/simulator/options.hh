#pragma once

#include "dataplane/base/time.hh"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::auth {
struct user;
}
namespace wirebird::accounts {
struct account;
}
namespace wirebird::broker {
struct options;
}

namespace wirebird::simulator {

using namespace std::chrono_literals;

/// The wire between one host and the switch. Both directions are alike.
struct wire_options {
  std::uint64_t bytes_per_second = 12'500'000'000;
  duration delay = 3us;
  std::size_t switch_buffer_bytes = std::size_t{16} << 20U;  ///< towards the host; the rest drops
  std::size_t receive_ring = 1024;                           ///< frames of each queue
  std::size_t send_ring = 1024;                              ///< packets of each queue
  unsigned reported_percent = 100;  ///< of its rate, which the NIC reports as its speed
  /// The newest packets of a send ring, whose completion the NIC may not have reported yet.
  std::size_t unreported_packets = 32;
};

/// What the switch does to frames, in 1/1000.
struct wire_faults {
  unsigned loss = 0;
  unsigned duplication = 0;
  unsigned reordering = 0;
};

struct node_options {
  unsigned workers = 1;
  unsigned cluster = 0;       ///< nodes with the same number have routes to each other; below 10
  bool has_gateways = false;  ///< to each other cluster that has gateways
  std::optional<unsigned> hub{};  ///< the cluster that it dials as a leaf node, for each account
  /// Changes the broker's options, which are the defaults with 16 connections for each peer.
  std::function<void(broker::options&)> configure{};
  wire_options wire{};
  unsigned queues = 0;         ///< of the NIC; 0: one for each worker
  std::size_t lane_bytes = 0;  ///< of a lane's ring; 0: as in production
  std::size_t detached_lane_bytes = 0;
  std::size_t arena_bytes = std::size_t{1} << 30U;
  std::uint32_t connections_max = 256;  ///< of each worker's TCP; large tables slow the start
  duration login_delay = 200us;         ///< the longest time that the login helper takes
  /// The chance in 1/1000 that the rest of the simulation runs in the middle of an iteration.
  unsigned preemption = 0;
  /// Work takes this many times as long, so that little traffic exhausts a time slice.
  unsigned slowdown = 1;
  bool has_mqtt = false;
  bool has_engine = false;                          ///< it accepts the links of a storage_engine
  std::uint32_t receive_buffer_bytes = 512 * 1024;  ///< of each connection, as in transport_port.cc
  bool limits_rings = true;  ///< false: without the send limit and the receive credit
  /// Links are placed as on a NIC with a fixed RSS table. Otherwise the workers dial in turn, and
  /// the hash alone places accepted connections.
  bool places_by_load = false;
  /// The time in which a cache line moves between two cores (nodes/shared_lines.hh); 0: no time.
  duration line_transfer{};
  /// A message on a link costs twice as much as that of a client, which makes bounds pessimistic.
  /// In instructions, reading either takes about the same.
  bool doubles_link_costs = true;
  /// The time that a SUB without memory takes. The default is that of the longest subject.
  duration refused_subscription = 50us;
};

/// `subject` of the exporter appears in the importer's account behind `prefix`.
struct import_options {
  std::string importer;
  std::string exporter;
  std::string subject;
  std::string prefix{};  ///< empty, or with a final dot
  bool is_service = false;
};

struct user_options {
  std::string name;
  std::string account;
  std::function<void(auth::user&)> configure{};
};

/// The accounts of all nodes. Without any, clients need no login.
struct account_options {
  std::vector<std::string> names{};  ///< each has a user of the same name
  std::vector<import_options> imports{};
  std::vector<user_options> users{};
  std::function<void(accounts::account&)> configure{};
};

struct client_options {
  std::string user{};                ///< empty: that of the first account
  std::optional<unsigned> worker{};  ///< nothing: the RSS hash of a random port decides
  std::size_t machine = 0;           ///< from simulation::add_machine()
  bool has_echo = true;
  bool sends_connect = true;
  bool has_headers = true;  ///< and gets a 503 for a request without a responder
  bool is_verbose = false;
  std::string connect_fields{};  ///< further members of CONNECT, each behind a comma
};

/// A computer of clients.
struct machine_options {
  std::uint32_t connections_max = 1024;
  std::uint32_t receive_buffer_bytes = 256 * 1024;  ///< of each connection
};

inline constexpr std::uint16_t client_port = 4222;
inline constexpr std::uint16_t mqtt_port = 1883;
inline constexpr std::uint16_t engine_port = 4223;
inline constexpr std::uint16_t monitoring_port = 8222;
/// Routes, leaf nodes and gateways use three ports from here, in the order of protocol::link_kind.
inline constexpr std::uint16_t first_link_port = 6222;

}  // namespace wirebird::simulator
