#pragma once

#include "control/daemon/cluster/link_decider.hh"
#include "control/daemon/cluster/remote_dialer.hh"
#include "control/daemon/plane/leaf_settings.hh"

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// Keeps one leaf connection to each remote, and tells workers which listeners of the cluster to
/// announce to leaf nodes. Workers do the handshakes, and accept leaf nodes on their own.
class leaf_nodes final : public link_decider {
 public:
  /// After a loop or a violation of permissions, which the next attempt would repeat.
  static constexpr duration pause_after_fault = std::chrono::seconds(30);

  /// `actions` outlives this.
  leaf_nodes(link_actions& actions, std::uint64_t seed)
      : actions_(actions), dialer_(actions, protocol::link_kind::leaf, seed) {}

  void configure(const std::string& settings, instant now) override;
  void on_opened(const opened_link&, instant now) override;
  void on_connect(std::uint64_t, std::string_view, instant) override {}
  void on_info(std::uint64_t link, std::string_view json, instant now) override;
  void on_closed(std::uint64_t link, std::string_view reason, instant now) override;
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
  void on_time(instant now) override;
  [[nodiscard]] instant next_time() const override;
  void show(cluster_view& into) const override;

 private:
  void announce_urls();

  link_actions& actions_;
  remote_dialer dialer_;
  leaf_settings settings_;
  std::map<std::uint64_t, opened_link> links_;
  std::set<std::string> neighbour_urls_;  ///< the leaf listeners of the routes' peers
  std::string info_;                      ///< JSON, as announced last
  bool is_following_ = false;             ///< wirebird has repeated its state
  bool is_leaving_ = false;
};

}  // namespace wirebird::control
