#pragma once

#include "control/daemon/cluster/cluster.hh"
#include "tests/control/cluster/network.hh"

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::control {

/// The state machine of control, and as much of wirebird as routes need: it keeps routes while
/// control is away, and sends nothing on after a peer's first INFO until control has answered.
class wirebird_server final : public simulated_server, private cluster_actions {
 public:
  wirebird_server(network& around, const host_port& address, cluster_settings settings);

  void start() override;
  void on_accepted(end_id, const host_port& remote) override;
  void on_dialled(std::uint64_t dial, end_id) override;
  void on_dial_failed(std::uint64_t dial) override;
  void on_line(end_id, const line&) override;
  void on_closed(end_id) override;
  [[nodiscard]] const std::string& id() const override { return settings_.server_id; }
  [[nodiscard]] std::multimap<std::string, end_id> peers() const override;
  [[nodiscard]] std::vector<std::string> client_urls() const override { return urls_; }

  /// Control ends; another one starts after `pause`.
  void restart_control(duration pause);
  void enter_lame_duck();
  [[nodiscard]] const std::string& cluster_name() const { return control_->name(); }

 private:
  struct connection {
    std::uint64_t dial = 0;
    host_port remote;
    shared_info first_info{};
    std::optional<protocol::route_connect> connect{};
    bool is_registered = false;
    bool is_waiting = false;  ///< for control's answer to the first INFO
    std::deque<line> unread{};
  };

  // cluster_actions
  void set_info(const protocol::route_info&) override;
  void dial(const dial_attempt&) override;
  void resolve(const std::string& host, bool) override;
  void register_route(std::uint64_t route, const protocol::route_info& peer,
                      const protocol::route_connect*) override;
  void send_info(std::uint64_t route, const protocol::route_info&, bool is_gossip) override;
  void close_route(std::uint64_t route, std::string_view error, std::string_view reason) override;
  void set_client_urls(const std::string&, const url_lists& plain, const url_lists&) override;
  void log(std::string_view) override {}

  /// Has control do something a moment later, if it is there then.
  void tell_control(std::function<void(cluster&)>);
  void run_control(const std::function<void(cluster&)>&);
  void read(end_id);

  network& around_;
  host_port address_;
  cluster_settings settings_;
  std::optional<cluster> control_;
  std::uint64_t controls_ = 0;  ///< started so far
  instant wakes_at_ = instant::max();
  shared_info info_;
  std::map<std::uint64_t, protocol::route_connect> dialled_;
  std::map<end_id, connection> connections_;
  std::vector<std::string> urls_;
  std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);
};

}  // namespace wirebird::control
