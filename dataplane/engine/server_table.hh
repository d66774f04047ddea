#pragma once

#include "dataplane/broker/api/engine_port.hh"
#include "dataplane/engine/engine_gate.hh"
#include "dataplane/engine/leaving_statsz.hh"

#include <optional>
#include <string>
#include <string_view>

namespace wirebird::engine {

/// Keeps the storage engine from acting as a server of its own in the system account, and makes a
/// clustered one count each node of the cluster once.
///
/// nats-server keeps a table of servers by name, which it fills from its routes and from STATSZ
/// events. If the table has as many entries as the expected cluster and one of them lacks
/// JetStream, nats-server reduces its quorum to a majority of the other entries. If a node added
/// two entries, its engine and its broker, half of the nodes could elect a leader.
///
/// The entry for the engine's own route cannot be avoided. The events of this node, and those with
/// the role protocol::broker_role, get the name of that entry. The entry claims JetStream, which
/// prevents any reduction, until the first server without storage appears. From then on the entry
/// represents that server, and both counts are exact. In a new cluster, the entry also fills the
/// place of an expected server that does not exist (protocol::one_too_many_key).
///
/// A Raft group that is starting misses a change of its account's `cluster_traffic`, and would stay
/// cut off from its peers. The engine does not report when a group has started, but it checks all
/// groups again whenever a server's capability flag AccountNRG changes. Once an account has used
/// the claim, every event of this node therefore toggles that flag in the route's entry, until
/// Wirebird restarts. The route's entry is a member of no group.
class server_table {
 public:
  explicit server_table(const engine_gate&);

  /// The engine's table outlasts a reconnect of the route, but not a restart of the engine.
  void on_route(const std::string& engine_id);
  [[nodiscard]] bool has_had_route(const std::string& engine_id) const noexcept {
    return engine_id == engine_id_;
  }
  /// Whether this subscription in the system account receives connection counts. The engine
  /// enforces no connection limit, and would add their senders to its table.
  [[nodiscard]] static bool is_for_connection_counts(std::string_view subject) noexcept;

  // See broker::system_editor for these two.
  [[nodiscard]] bool admits(std::string_view subject, std::string_view reply) noexcept;
  [[nodiscard]] std::optional<std::string> edited(std::string_view event, instant now);
  /// It has seen the events of the other servers with JetStream.
  [[nodiscard]] const leaving_statsz& leaving() const noexcept { return leaving_; }

 private:
  const engine_gate& gate_;
  std::string control_inbox_;
  std::string own_events_;  ///< the prefix of this node's events
  leaving_statsz leaving_;
  std::string engine_id_;
  std::optional<std::string> first_without_storage_;  ///< a server name
  bool expects_one_too_many_ = false;
  bool supports_cluster_traffic_ = false;  ///< in the route's entry
};

}  // namespace wirebird::engine
