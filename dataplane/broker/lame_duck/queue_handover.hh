#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/subjects/subject_table.hh"
#include "dataplane/stream/scheduler.hh"

#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <vector>

namespace wirebird::broker {

class connection_index;
class link_interest;
class route_table;
class subscriptions;

/// Puts the queue members of leaving clients on standby, so that they can finish their requests,
/// and makes them active again if their group needs them. One worker. It walks the queue groups
/// repeatedly in the background, so the message path does no bookkeeping for it.
///
/// A *successor* is an active member on a server that stays. A group that has one needs no member
/// here. In any other group, half of this server's members stay active while the rest leave.
class queue_handover final : public timer {
 public:
  struct collaborators {
    timer_wheel& timers;
    stream::scheduler& tasks;
    const connection_index& connections;
    subscriptions& interest;
    link_interest& linked;
    const route_table& routes;
    unsigned worker;
  };

  explicit queue_handover(const collaborators& with) noexcept : with_(with) {}

  /// The client has subscribed on another server, and the other servers know that.
  void add_moving_client(std::uint64_t id, instant now);
  /// The server stops, so the members behind its leaf nodes are handed over too. `grace` is the
  /// time that a member gets for an answer.
  void add_server(duration grace, instant now);
  /// The client will be closed. requires: add_server().
  void add_client(std::uint64_t id) { clients_[id].is_leaving = true; }

  /// Whether closing the client now could lose a request that waiting would save.
  [[nodiscard]] bool needs_client(const subscriber&, instant now) const noexcept;
  /// The same for the connections of leaf nodes.
  [[nodiscard]] bool needs_leaf_nodes(instant now) const noexcept;
  /// Whether the client has an active queue member.
  [[nodiscard]] bool is_serving(std::uint64_t id) const noexcept;
  [[nodiscard]] std::size_t standby_members() const noexcept { return standby_members_; }

 private:
  /// Ordered by what they allow. Behind a leaf node of this server, a successor replaces only
  /// clients. Only the peer of a route says whether it is in lame duck mode itself.
  enum class successor : std::uint8_t { none, own_leaf, other_cluster, cluster };

  // A member named `*_walk` holds the number of the last walk that has found its condition.
  struct client {
    bool is_leaving = false;
    instant moves_until{};
    instant busy_until{};
    instant member_at = instant::min();  ///< when it last had a member that others could replace
    instant active_at = instant::min();  ///< the same for an active member
    std::uint64_t seen_walk = 0;
    std::uint64_t needed_walk = 0;
    std::uint64_t serving_walk = 0;
    std::uint64_t delivered = 0;         ///< to its members on standby, summed in `seen_walk`
    std::uint64_t delivered_before = 0;  ///< the same in the walk before
  };
  struct group_state {
    instant clients_replaced_at = never;  ///< `never` without a successor
    instant leaves_replaced_at = never;
    instant expects_successor_until{};  ///< a member that has left may be reconnecting
  };

  void on_timer(instant now) override;
  void step(instant now);
  void review(const queue_group&, instant now);
  void review_clients(const queue_group&, const group_state&, bool is_shared, instant now);
  void review_leaves(const queue_group&, const group_state&, instant now);
  [[nodiscard]] group_state& state_of(const queue_group&);
  [[nodiscard]] client& client_of(const subscriber&);
  [[nodiscard]] successor find_successor(const queue_group&);
  [[nodiscard]] successor as_successor(const subscription& entry) const noexcept;
  /// Whether the walk is the present or the last complete one.
  [[nodiscard]] bool is_recent(std::uint64_t walk) const noexcept { return walk + 1 >= walk_; }

  static constexpr std::uint64_t first_walk = 2;

  collaborators with_;
  duration grace_{};
  bool is_server_leaving_ = false;
  instant ends_at_{};
  subject_walk position_{{}, subject_walk::part::groups};
  std::uint64_t walk_ = first_walk;
  std::uint64_t leaves_needed_walk_ = 0;
  instant leaves_busy_until_{};
  std::size_t standby_members_ = 0;  ///< of the last complete walk
  std::size_t standby_in_walk_ = 0;
  std::size_t work_ = 0;  ///< members in this walk
  std::unordered_map<std::uint64_t, client> clients_;
  /// By queue_group::hash. The walk moves each group that still exists from the second map.
  std::unordered_map<std::uint64_t, group_state> groups_, unvisited_groups_;
  std::vector<subscription*> members_;  ///< for reuse
  stream::job<queue_handover, &queue_handover::step> job_{*this};
};

}  // namespace wirebird::broker
