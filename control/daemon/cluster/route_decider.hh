#pragma once

#include "control/daemon/cluster/actions.hh"
#include "control/daemon/cluster/cluster.hh"
#include "control/daemon/cluster/link_decider.hh"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// The state machine of the cluster as a link_decider: reads the peers' JSON for it, and writes
/// its own.
class route_decider final : public link_decider, private cluster_actions {
 public:
  /// `actions` outlives this. `first_dial`: the numbers from there on belong to routes.
  route_decider(link_actions& actions, const cluster_settings&, std::uint64_t seed,
                std::uint64_t first_dial);

  /// Discovery has found routes of these servers and no others, each by a DNS name or by none.
  void on_found(const std::map<host_port, std::string>& routes, instant now);

  void configure(const std::string& settings, instant now) override;
  void on_opened(const opened_link&, instant now) override;
  void on_connect(std::uint64_t id, std::string_view json, instant now) override;
  void on_info(std::uint64_t id, std::string_view json, instant now) override;
  void on_closed(std::uint64_t id, std::string_view reason, instant now) override {
    cluster_.on_closed(id, now, reason);
  }
  void on_dial_failed(std::uint64_t number, std::string_view reason, instant now) override {
    cluster_.on_dial_failed(number, reason, now);
  }
  void on_resolved(const std::string& host, const std::vector<std::string>& addresses,
                   instant now) override {
    cluster_.on_resolved(host, addresses, now);
  }
  void on_state_end(instant now) override { cluster_.on_state_end(now); }
  void on_leaving() override { cluster_.on_leaving(); }
  void on_time(instant now) override { cluster_.on_time(now); }
  [[nodiscard]] instant next_time() const override { return cluster_.next_time(); }
  /// It replaces the whole view, so it comes before the other kinds.
  void show(cluster_view& into) const override { into = cluster_.view(); }

 private:
  void set_info(const protocol::route_info&) override;
  void dial(const dial_attempt&) override;
  void resolve(const std::string& host, bool is_configured) override {
    actions_.resolve(host, is_configured);
  }
  void register_route(std::uint64_t route, const protocol::route_info&,
                      const protocol::route_connect*) override;
  void send_info(std::uint64_t route, const protocol::route_info&, bool is_gossip) override;
  void close_route(std::uint64_t route, std::string_view error, std::string_view reason) override {
    actions_.close_link(route, error, reason);
  }
  void set_client_urls(const std::string& name, const url_lists& plain,
                       const url_lists& websocket) override;
  void log(std::string_view text) override { actions_.log(text); }

  link_actions& actions_;
  cluster_settings settings_;               ///< as wirebird wrote them last
  std::map<host_port, std::string> found_;  ///< by discovery
  cluster cluster_;
  bool has_started_ = false;
};

}  // namespace wirebird::control
