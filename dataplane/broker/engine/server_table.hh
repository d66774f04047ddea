#pragma once

#include "dataplane/broker/engine/engine_gate.hh"
#include "dataplane/broker/publish/link_output.hh"

#include <optional>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// Makes a clustered storage engine count each node of the cluster once.
///
/// nats-server keeps a table of servers by name, which it fills from its routes and from STATSZ
/// events. If the table has as many entries as the expected cluster and one of them lacks
/// JetStream, nats-server reduces its quorum to a majority of the other entries. A Wirebird node
/// would add two entries, its engine and its broker, so half of the nodes could elect a leader.
///
/// The entry for the engine's own route cannot be avoided. Therefore the events of all brokers get
/// the name of that entry. The entry claims JetStream, which prevents any reduction, until the
/// first server without storage appears. From then on the entry represents that server, and both
/// counts are exact. In a new cluster, the entry also fills the place of an expected server that
/// does not exist (protocol::one_too_many_key).
class server_table final : public statsz_editor {
 public:
  explicit server_table(const engine_gate& gate) noexcept : gate_(gate) {}

  /// The engine's table outlasts a reconnect of the route, but not a restart of the engine.
  void on_route(const std::string& engine_id);
  /// Whether this subscription in the system account receives connection counts. The engine
  /// enforces no connection limit, and would add their senders to its table.
  [[nodiscard]] static bool is_for_connection_counts(std::string_view subject) noexcept;

  [[nodiscard]] std::optional<std::string> edited(std::string_view event) override;

 private:
  const engine_gate& gate_;
  std::string engine_id_;
  std::optional<std::string> first_without_storage_;  ///< a server name
  bool expects_one_too_many_ = false;
};

}  // namespace wirebird::broker
