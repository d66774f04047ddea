#pragma once

#include "control/daemon/cluster/link_decider.hh"
#include "control/daemon/cluster/remote_dialer.hh"
#include "control/daemon/plane/gateway_view.hh"
#include "protocol/plane/repeat_limit.hh"
#include "protocol/route/gateway.hh"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// Decides about gateways. The server keeps one outbound connection to each other cluster, and
/// accepts inbound ones from any of their servers. It learns of clusters from the configuration,
/// from those that dial it, and from gossip, which it passes on to its routes and inbound peers.
class gateways final : public link_decider {
 public:
  /// A cluster from gossip that was connected is dialled so often after the loss: ten minutes.
  static constexpr std::uint64_t attempts_after_loss = 600;

  /// `actions` outlives this.
  gateways(link_actions& actions, std::uint64_t seed)
      : actions_(actions), dialer_(actions, protocol::link_kind::gateway, seed) {}

  void configure(const std::string& settings, instant now) override;
  void on_opened(const opened_link&, instant now) override;
  void on_connect(std::uint64_t id, std::string_view json, instant now) override;
  void on_info(std::uint64_t id, std::string_view json, instant now) override;
  void on_closed(std::uint64_t id, std::string_view reason, instant now) override;
  void on_dial_failed(std::uint64_t dial, std::string_view reason, instant now) override {
    dialer_.on_dial_failed(dial, reason, now);
  }
  void on_resolved(const std::string& host, const std::vector<std::string>& addresses,
                   instant now) override {
    dialer_.on_resolved(host, addresses, now);
  }
  void on_state_end(instant now) override;
  void on_leaving() override { is_leaving_ = true; }
  void on_routes(const cluster_view&, instant now) override;
  void on_route_info(std::uint64_t route, std::string_view json, instant now) override;
  void on_time(instant now) override;
  [[nodiscard]] instant next_time() const override;
  void show(cluster_view&) const override;

 private:
  struct connection {
    host_port address;
    std::string cluster;  ///< the one that was dialled, or that CONNECT names
    bool is_outbound = false;
    bool is_registered = false;
    bool is_closing = false;
    std::string peer_id{};            ///< empty until the first INFO
    std::vector<std::string> urls{};  ///< of the peer's cluster, as it said last

    [[nodiscard]] bool is_up() const noexcept { return is_registered && !is_closing; }
  };

  [[nodiscard]] bool is_welcome(const std::string& cluster) const;
  [[nodiscard]] bool has_connection(const std::string& cluster, bool is_outbound) const;
  /// Makes the cluster known to the dialer, or updates how long it is dialled.
  void plan(const std::string& cluster, instant now, bool was_connected = false);
  /// Gossip or an inbound connection has named a cluster.
  void learn(const std::string& cluster, const std::vector<std::string>& urls, instant now);
  void on_first_info(std::uint64_t id, connection&, const protocol::gateway_info&, instant now);
  /// returns: whether the INFO is that of the right cluster. If not, the connection is closed.
  [[nodiscard]] bool accepts(std::uint64_t id, connection&, const protocol::gateway_info&,
                             instant now);
  /// Logs `why`, unless the log has said the same lately, and closes the connection. The peer gets
  /// `why` as its error.
  void refuse(std::uint64_t id, connection&, const std::string& why, std::string_view reason,
              instant now);
  /// Tells workers and inbound peers of this server's INFO, if that has changed.
  void announce_self();
  /// Tells the peer of a route or of an inbound connection about the cluster of an outbound one.
  void gossip(std::uint64_t to, const connection& about);
  /// The same about all clusters but one.
  void gossip_all(std::uint64_t to, std::string_view left_out);

  link_actions& actions_;
  remote_dialer dialer_;
  cluster_settings server_;
  gateway_settings settings_;
  std::map<std::uint64_t, connection> connections_;
  /// The address of the peer, by the id of each route whose peer has gateways.
  std::map<std::uint64_t, std::string> routes_;
  std::set<std::string> neighbour_urls_;  ///< the gateway listeners of these peers
  std::string info_;                      ///< JSON, as announced last
  protocol::plane::repeat_limit warnings_;
  bool is_following_ = false;  ///< wirebird has repeated its state
  bool is_leaving_ = false;
};

}  // namespace wirebird::control
