#pragma once

#include "dataplane/agent/cluster/route_registry.hh"
#include "dataplane/agent/log/log.hh"
#include "dataplane/agent/transport.hh"
#include "dataplane/config/options.hh"
#include "protocol/plane/messages.hh"
#include "protocol/server_info.hh"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::agent {

/// The server's part in a cluster: the listener for routes, the routes, and what clients learn of
/// other servers. Without a cluster port it does nothing. Main thread.
class cluster {
 public:
  explicit cluster(log& sink) : log_(sink), routes_(sink) {}

  /// Before the workers run. returns: one sentence on why not, or an empty text.
  [[nodiscard]] std::string open(const config::options&, transport&, std::vector<worker::worker*>);
  /// Peers can connect from now on. returns: likewise.
  [[nodiscard]] std::string listen(transport&);
  /// The server has started, but no wirebird-control has connected yet.
  void log_lack_of_control();
  /// null without a cluster port.
  [[nodiscard]] route_registry* routes() noexcept { return port_ == 0 ? nullptr : &routes_; }
  [[nodiscard]] bool has_late_orders() const noexcept { return routes_.has_late_orders(); }
  /// The port for routes, also where any free one was asked for; 0 without a cluster.
  [[nodiscard]] std::uint16_t port() const noexcept { return port_; }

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

  log& log_;
  route_registry routes_;
  std::uint16_t port_ = 0;
  std::string name_;
  std::string listens_on_;
  server_urls urls_;
  server_urls websocket_urls_;
};

}  // namespace wirebird::agent
