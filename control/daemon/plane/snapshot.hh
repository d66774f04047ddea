#pragma once

#include "control/daemon/plane/account_directory.hh"
#include "control/daemon/plane/cluster_view.hh"
#include "control/daemon/plane/discovery_view.hh"
#include "control/daemon/plane/events.hh"
#include "control/daemon/plane/latency.hh"
#include "control/daemon/plane/latency_history.hh"
#include "control/daemon/plane/memory_view.hh"
#include "control/daemon/plane/network_view.hh"
#include "control/daemon/plane/own_findings.hh"
#include "control/daemon/plane/rows_wanted.hh"
#include "control/daemon/plane/subscription_list.hh"
#include "protocol/plane/memory_layout.hh"
#include "protocol/plane/settings.hh"
#include "protocol/plane/traffic_layout.hh"

#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

namespace streams {
struct sample;
}

[[nodiscard]] inline bool is_mqtt(const protocol::plane::connection_row& row) noexcept {
  return row.speaks == protocol::plane::client_protocol::mqtt;
}

/// How a client has connected, in the words of pages and events.
[[nodiscard]] inline const char* client_type(const protocol::plane::connection_row& row) noexcept {
  if (is_mqtt(row)) return "mqtt";
  return row.speaks == protocol::plane::client_protocol::websocket ? "websocket" : "nats";
}

[[nodiscard]] inline double seconds_of(std::chrono::duration<double> length) noexcept {
  return length.count();
}

/// The server's identity and options.
struct settings : protocol::plane::server_settings {
  using protocol::plane::server_settings::server_settings;
  /// Members that are missing or malformed keep their defaults.
  [[nodiscard]] static settings parse(const std::string& json);
};

/// The lines of protocol/plane/user_tokens.hh of all workers.
struct user_token_lists {
  std::vector<std::string> texts;
  std::map<std::uint64_t, std::string_view> by_connection;  ///< views into `texts`
};

/// The names of a connection in their full length.
struct connection_names {
  /// `details`: its JSON object of protocol/plane/user_tokens.hh; may be empty.
  connection_names(const protocol::plane::connection_row&, std::string_view details);

  std::string name, lang, version, user, certificate_subject;
};

inline constexpr const char* late_lookup_error = "a worker has not answered in time";

/// The sum of an account's rows over all workers.
struct account_statistics : protocol::plane::account_row {
  account_statistics() : account_row{} {}
  account_statistics& operator+=(const protocol::plane::account_row&) noexcept;
  [[nodiscard]] bool has_connections() const noexcept { return clients > 0 || leaf_nodes > 0; }
};

/// A copy of everything that pages show, taken at one moment. Any thread can render pages from it.
/// A connection that moved between workers during the copy is in it once.
struct snapshot {
  /// Nanoseconds since 1970. Times in rows are of the monotonic clock.
  std::int64_t now_ns = 0;
  std::int64_t monotonic_now_ns = 0;
  settings server;
  std::vector<protocol::plane::worker_record> workers;
  std::string nic_metrics;  ///< as protocol/plane/nic_metrics.hh says
  std::vector<std::string> counter_names;
  std::vector<std::vector<std::uint64_t>> counters;  ///< per worker, in the order of the names
  std::vector<times> latency;                        ///< per worker, of messages
  std::vector<times> loops;                          ///< per worker, of iterations with work
  std::vector<times> listing;  ///< per worker, of steps that copy figures for control
  std::vector<double> busy;    ///< per worker: share of the last second
  std::vector<protocol::plane::connection_row> connections;
  std::uint64_t omitted_clients = 0;  ///< from those, if rows_wanted has `only_first`
  std::vector<protocol::plane::connection_row> leaves;  ///< by id, if rows_wanted has `open`
  std::vector<protocol::plane::connection_row> closed;  ///< newest last
  /// With `is_lookup`: the number of all closed connections, by connection_row::account_id.
  std::map<std::uint32_t, std::size_t> closed_counts;
  std::shared_ptr<const account_directory> accounts = std::make_shared<const account_directory>();
  std::vector<account_statistics> account_totals;  ///< by id, if rows_wanted has them
  /// The accounts that rows_wanted names, unless wirebird has not answered in time. May be null.
  std::shared_ptr<const account_directory> account_details;
  cluster_view cluster;
  discovery_view discovery;
  network_view network;  ///< if rows_wanted has it
  // Of all workers, if rows_wanted has `traffic`.
  std::vector<protocol::plane::subject_row> subjects;
  std::vector<protocol::plane::busy_client_row> busy_clients;
  std::vector<protocol::plane::history_row> last_windows;  ///< one of each worker that is running
  std::vector<protocol::plane::history_row> history;       ///< as rows_wanted says
  std::vector<latency_period> latency_periods;             ///< likewise
  std::shared_ptr<const std::string> services;  ///< a services_report; null without a catalogue
  std::vector<protocol::plane::connection_row> routes;  ///< figures of its routes, by id
  /// The connections with FLOW one by one, by route and worker. `routes` has their sums.
  std::vector<protocol::plane::connection_row> route_connections;
  std::vector<protocol::plane::response_row> responses;  ///< if rows_wanted has them
  /// The subscriptions that the page's plan has chosen, or the reason why they are missing.
  std::shared_ptr<const subscription_list> list;
  std::string list_error = late_list_error;
  bool streams_list = false;  ///< see stream_with_lists()
  /// The first page that reads them indexes them, on its own thread. See user_token_of().
  std::shared_future<user_token_lists> user_tokens;
  std::map<std::string, std::uint64_t> requests;        ///< pages served, by path
  std::map<std::string, std::uint64_t> login_refusals;  ///< of monitoring, by reason
  std::vector<plane_event> events;                      ///< if rows_wanted has them, oldest first
  std::vector<plane_event> stalls;                      ///< see event_list::stalls()
  std::uint64_t events_total = 0;                       ///< since the start of this control
  std::uint64_t events_lost = 0;                        ///< known to be missing
  double cpu_percent = 0;                               ///< 100 is one core
  double cpu_seconds = 0;
  std::uint64_t memory_bytes = 0;                 ///< without the storage engine
  std::shared_ptr<const streams::sample> stored;  ///< null until a storage engine has answered
  bool is_lookup = false;       ///< the lists of connections have only what lookups have found
  bool is_lookup_late = false;  ///< a worker has not finished them in time
  bool is_engine_silent = false;
  /// The JSON object `feature_flags` of the storage engine; empty if the engine has reported none.
  std::string engine_feature_flags;
  std::shared_ptr<const own_findings> findings;  ///< may be null
  /// The slow consumers that were closed in the last minute, newest first.
  std::vector<protocol::plane::connection_row> closed_slow;

  [[nodiscard]] bool is_engine_down() const noexcept {
    return server.engine.is_on() && (server.engine.id.empty() || is_engine_silent);
  }

  /// `on_progress`: called after each worker's rows, because copying many takes time.
  [[nodiscard]] static snapshot take(
      const memory_view&, const rows_wanted&, const std::function<void()>& on_progress = [] {},
      std::span<const protocol::plane::lookup_key> sorted_keys = {});
  /// throws: list_failure without a `list`.
  [[nodiscard]] const subscription_list& listed() const;
  /// returns: the JSON object about a client's token, if rows_wanted has them; else an empty text.
  [[nodiscard]] std::string_view user_token_of(std::uint64_t cid) const;
  [[nodiscard]] connection_names names_of(const protocol::plane::connection_row& row) const {
    return {row, row.has_long_name() ? user_token_of(row.cid) : ""};
  }
  /// Sum over all workers; 0 for an unknown counter. `name`: `room.name`.
  [[nodiscard]] std::uint64_t counter(std::string_view name) const noexcept;
  /// The sum of `broker.route_NAME`, `broker.leaf_NAME` and `broker.gateway_NAME`.
  [[nodiscard]] std::uint64_t counter_of_links(const std::string& name) const;
  /// The part of the counter `broker.NAME` that is neither in those nor in `broker.internal_NAME`.
  [[nodiscard]] std::uint64_t counter_of_clients(const std::string& name) const;
  [[nodiscard]] std::uint64_t client_subscriptions() const noexcept;
  /// Of clients and of routes, in all accounts.
  [[nodiscard]] std::uint64_t subscriptions() const noexcept;
  /// Open leaf connections, accepted and dialled.
  [[nodiscard]] std::uint64_t leaf_nodes() const noexcept;
  /// Slow consumers closed, for any reason.
  [[nodiscard]] std::uint64_t slow_consumers() const noexcept;
  /// Open client connections of one worker and of all.
  [[nodiscard]] std::uint64_t clients(std::size_t worker) const noexcept;
  [[nodiscard]] std::uint64_t clients() const noexcept;
  /// returns: zeros for an unknown account. requires: rows_wanted had `accounts`.
  [[nodiscard]] account_statistics statistics_of(std::string_view account) const noexcept;
  /// returns: the name of a client's account; `$G` before its login.
  [[nodiscard]] std::string_view account_of(const protocol::plane::connection_row&) const noexcept;
  [[nodiscard]] std::string_view account_of(const listed_subscription& one) const noexcept {
    return accounts->name_of(one.account_id);
  }
  /// returns: the figures of a route; all zero if it is too new.
  [[nodiscard]] protocol::plane::connection_row route(std::uint64_t id) const noexcept;
  /// One worker's value; 0 for an unknown counter.
  [[nodiscard]] std::uint64_t counter(std::string_view name, std::size_t worker) const noexcept;
  /// Converts a time of the monotonic clock to one since 1970. The result is the same on every page
  /// unless the system clock is set.
  [[nodiscard]] std::int64_t wall_ns(std::int64_t monotonic_ns) const noexcept;
  [[nodiscard]] std::int64_t start_ns() const noexcept {
    return wall_ns(static_cast<std::int64_t>(server.start_ns));
  }
  /// When the current configuration was loaded.
  [[nodiscard]] std::int64_t load_ns() const noexcept {
    return server.load_ns == 0 ? start_ns() : wall_ns(static_cast<std::int64_t>(server.load_ns));
  }
};

}  // namespace wirebird::control
