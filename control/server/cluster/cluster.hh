#pragma once

#include "control/config/options.hh"
#include "control/server/cluster/gateway_policy.hh"
#include "control/server/cluster/leaf_policy.hh"
#include "control/server/cluster/route_policy.hh"
#include "control/server/cluster/route_registry.hh"
#include "control/server/log/log.hh"
#include "control/server/network/transport.hh"
#include "protocol/plane/messages.hh"
#include "protocol/server_info.hh"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::agent {

/// The server's part among other servers: the listeners for links, the links, and what clients
/// learn of the cluster. Without options for links it does nothing. Main thread.
class cluster {
 public:
  explicit cluster(log& sink) : log_(sink), routes_(sink) {}

  /// Before the workers run. returns: one sentence on why not, or an empty text.
  [[nodiscard]] std::string open(const config::options&, transport&,
                                 const std::vector<worker::worker*>&);
  /// Peers can connect from now on. returns: likewise.
  [[nodiscard]] std::string listen(transport&);
  /// The server has started, but no wirebird-control has connected yet.
  void log_lack_of_control();
  /// After a reload, when the workers have the new options.
  void use(const config::options&);
  /// null if there are no links of any kind, and no reload can add one.
  [[nodiscard]] route_registry* routes() noexcept {
    return routes_.is_serving() ? &routes_ : nullptr;
  }
  [[nodiscard]] bool has_late_orders() const noexcept { return routes_.has_late_orders(); }
  /// By link_kind, also where any free port was asked for; 0 without a listener.
  [[nodiscard]] std::array<std::uint16_t, protocol::link_kinds> ports() const noexcept {
    return ports_;
  }

  void set_client_urls(const protocol::plane::client_urls&);
  /// Writes the cluster's name and the `connect_urls` of both kinds of clients; our own are left
  /// out in lame duck. returns: whether anything has changed.
  bool describe(protocol::server_info&) const;

 private:
  /// Where one kind of clients reaches the servers.
  struct server_urls {
    void set(std::string_view own_lines, std::string_view other_lines);
    [[nodiscard]] std::vector<std::string> to_tell(bool is_leaving) const;

    std::vector<std::string> own;
    std::vector<std::string> others;
    bool has_had_others = false;  ///< since the start
  };

  /// Binds the listener of this kind if it has a port, and serves such links. returns: as open().
  [[nodiscard]] std::string serve(protocol::link_kind, const link_policy&, transport&,
                                  const std::string& host,
                                  std::optional<std::uint16_t> wanted_port);

  log& log_;
  route_registry routes_;
  route_policy route_policy_{routes_};
  gateway_policy gateway_policy_{routes_};
  leaf_policy leaf_policy_{routes_};
  std::array<std::string, protocol::link_kinds> hosts_;  ///< as configured
  std::array<std::uint16_t, protocol::link_kinds> ports_{};
  std::string name_;  ///< empty without routes and gateways
  server_urls urls_;
  server_urls websocket_urls_;
};

}  // namespace wirebird::agent
