#pragma once

#include "dataplane/broker/flow/flow_state.hh"

#include <map>
#include <vector>

namespace wirebird::broker {

class link_interest;
class route_table;

/// A client is in the last of these states that one of its members has.
enum class member_state : std::uint8_t {
  none,
  irreplaceable,  ///< its group has no successor
  standby,        ///< no more messages are under way to it
  serving,        ///< it has a successor, but may still get messages
};

/// Puts the queue members of leaving clients on standby, a small part of each group at a time, and
/// makes them active again if their group needs them. It walks the groups of one worker in the
/// background. A *successor* is an active member on a server that stays.
class queue_handover final : public timer {
 public:
  struct collaborators {
    flow_state& flow;
    subscriptions& interest;
    link_interest& linked;
    const route_table& routes;
    lame_duck_workers& workers;
  };
  struct members {
    member_state state = member_state::serving;
    bool has_irreplaceable = false;
    instant withdrawn_at{};  ///< when the last message for its members on standby can arrive
  };

  explicit queue_handover(const collaborators& with) noexcept : with_(with) {}

  /// The client has subscribed on another server, and the other servers know that.
  void add_moving_client(std::uint64_t id, instant now);
  /// The server stops. At `withdraw_by`, all members that have a successor go on standby.
  void add_server(instant withdraw_by, instant now);
  /// The client's turn has come. requires: add_server().
  void add_client(std::uint64_t id) { clients_[id].is_leaving = true; }
  void remove_client(std::uint64_t id);
  /// The server will end soon, so the members behind its leaf nodes are handed over too.
  void add_leaf_nodes() noexcept { are_leaves_leaving_ = true; }

  /// What the last complete walk has found. requires: add_client().
  [[nodiscard]] const members& members_of(std::uint64_t id) { return clients_[id].known; }
  /// The last time at which a replaceable member behind a leaf node may get a request.
  [[nodiscard]] instant last_request_for_leaves() const noexcept { return known_.leaves_until; }
  [[nodiscard]] bool has_successors() const noexcept { return known_.has_successors; }
  [[nodiscard]] std::size_t standby_members() const noexcept { return known_.standby_members; }

 private:
  /// Ordered by what they allow. Behind a leaf node of this server, a successor replaces only
  /// clients. Only the peer of a route says whether it is in lame duck mode itself.
  enum class successor : std::uint8_t { none, own_leaf, other_cluster, cluster };
  /// A counter of lame_duck_workers::standby, and the limit that a group sets for it.
  using standby_quota = std::pair<std::atomic<std::uint32_t>*, std::uint32_t>;

  struct client {
    bool is_leaving = false;
    bool is_admitted = false;  ///< it counts against its `quotas`, and may go on standby
    instant moves_until{};
    members known, found;
    std::vector<standby_quota> quotas;
  };
  struct totals {
    std::size_t members = 0, standby_members = 0;
    bool has_successors = false;
    instant leaves_until = instant::min();
  };

  void on_timer(instant) override { with_.flow.tasks.wake(job_, stream::work_class::background); }
  void step(instant now);
  static void conclude(client&);
  void review(const queue_group&, instant now);
  void review_clients(const queue_group&, instant replaced_at, instant now);
  void review_leaf(subscription& entry, instant& replaced_at, instant now);
  [[nodiscard]] successor find_successor(const queue_group&);

  collaborators with_;
  instant withdraw_by_ = never;  ///< `never` unless the server stops
  bool are_leaves_leaving_ = false;
  subject_walk position_{{}, subject_walk::part::groups};
  totals known_{.leaves_until = never}, found_;  ///< of the last walk, and of the present one
  std::map<std::uint64_t, client> clients_;
  /// When successors replace a group's clients and its leaf nodes, by queue_group::hash. The walk
  /// moves each group that still exists from the second map.
  std::map<std::uint64_t, std::pair<instant, instant>> groups_, unvisited_groups_;
  stream::job<queue_handover, &queue_handover::step> job_{*this};
};

}  // namespace wirebird::broker
