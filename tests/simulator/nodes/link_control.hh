#pragma once

#include "control/server/cluster/route_registry.hh"
#include "tests/simulator/simulation.hh"

#include <deque>

namespace wirebird::simulator {

/// The main thread's real route registry, and a stand-in for wirebird-control that dials the links
/// of one node and registers every peer. Of two nodes in a cluster, the younger one dials.
class link_control final : public actor, private agent::link_policy {
 public:
  link_control(simulation&, node&);
  ~link_control() override;

  /// Any node has started, maybe of a new cluster.
  void on_new_node();
  /// Tells the peers that the node is in lame duck mode.
  void announce_leaving();
  /// Whether every link that this node has to dial is registered.
  [[nodiscard]] bool has_dialled_all() const;

  /// returns: the registered links of a kind that this node has dialled.
  [[nodiscard]] std::size_t dialled(protocol::link_kind) const;
  /// returns: the same with those that it has accepted.
  [[nodiscard]] std::size_t registered(protocol::link_kind) const;

 private:
  class event_relay;
  struct wanted_link {
    protocol::link_kind kind;
    unsigned cluster;
    const node* peer = nullptr;  ///< null: any node of the cluster
    std::string remote{};
    instant dial_at{};
    bool is_registered = false;
  };
  struct open_link {
    protocol::link_kind kind{};
    wanted_link* wanted = nullptr;  ///< null: the peer has dialled
    bool is_registered = false;
  };

  std::size_t links_max() const override { return 1024; }
  std::optional<agent::link_login> login() const override;
  agent::dial_terms dial(const protocol::plane::dial_route&) const override;
  bool keeps_info(std::string_view) const override { return false; }

  void run(instant now) override;

  [[nodiscard]] std::vector<const node*> targets_of(const wanted_link&) const;
  void start_dial(wanted_link&);
  void on_event(std::string_view packet);
  void on_info(std::uint64_t id, std::string_view json);
  void on_dial_ended(std::uint64_t dial);
  [[nodiscard]] std::string info(bool is_leaving) const;

  simulation& world_;
  node& node_;
  agent::log log_;
  agent::route_registry registry_{log_, [this] { return time_.now(); }};
  std::vector<std::unique_ptr<event_relay>> relays_;
  std::deque<wanted_link> wanted_;
  std::vector<wanted_link*> dials_{nullptr};  ///< by the number of the dial
  std::map<std::uint64_t, open_link> links_;
  std::map<std::string, std::uint64_t> routes_;  ///< by peer
};

}  // namespace wirebird::simulator
