#pragma once

#include "dataplane/broker/lame_duck/request_ledger.hh"

#include <map>
#include <set>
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
/// background. A *successor* is an active member on a server that stays. A leaf node counts as one
/// client with all the members behind it.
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
  /// What a walk has found.
  struct survey {
    std::size_t members = 0, standby_members = 0;
    bool has_successors = false;
    std::set<std::uint64_t> leaves;    ///< the leaf connections with a member that has a successor
    std::set<std::uint64_t> admitted;  ///< the clients that may be on standby
    /// When successors replace a group's clients and its leaf nodes, by queue_group::hash.
    std::map<std::uint64_t, std::pair<instant, instant>> groups;
  };

  explicit queue_handover(const collaborators& with) noexcept : with_(with) {}

  /// The client has subscribed on another server, and the other servers know that.
  void add_moving_client(std::uint64_t id, instant now);
  /// The server stops. At `withdraw_by`, all members that have a successor go on standby.
  void add_server(request_ledger&, instant first_turn, instant withdraw_by, instant now);
  /// The client's turn has come. returns: the state of its members. requires: add_server().
  [[nodiscard]] const members& hand_over(std::uint64_t id) {
    clients_[id].is_leaving = true;
    return clients_[id].known;
  }
  [[nodiscard]] const survey& last_walk() const noexcept { return known_; }

 private:
  /// Ordered by what they allow. Behind a leaf node of this server, a successor replaces only
  /// clients. Only the peer of a route says whether it is in lame duck mode itself.
  enum class successor : std::uint8_t { none, own_leaf, other_cluster, cluster };
  struct standby_quota {
    std::atomic<std::uint32_t>* used;  ///< in lame_duck_workers::standby
    std::uint32_t limit;
    std::uint32_t weight;  ///< the members that the client adds
  };
  struct client {
    bool is_leaving = false;
    bool is_admitted = false;  ///< it counts against its `quotas`, and may go on standby
    instant moves_until{};
    members known, found;
    std::vector<standby_quota> quotas;
  };

  void on_timer(instant) override { with_.flow.tasks.wake(job_, stream::work_class::background); }
  void step(instant now);
  /// Ends a walk for one client. returns: whether the client is still of interest.
  [[nodiscard]] bool conclude(std::uint64_t id, client&, instant now);
  void review(const queue_group&, instant now);
  /// returns: whether the member belongs on standby.
  [[nodiscard]] bool review_member(const subscription&, std::uint64_t id, standby_quota,
                                   instant replaced_at, bool has_active_neighbour, instant now);
  [[nodiscard]] successor find_successor(const queue_group&);

  collaborators with_;
  request_ledger* ledger_ = nullptr;  ///< null unless the server stops
  instant first_turn_{}, withdraw_by_ = never;
  subject_walk position_{{}, subject_walk::part::groups};
  survey known_, found_;  ///< of the last walk, and of the present one
  std::map<std::uint64_t, client> clients_;
  stream::job<queue_handover, &queue_handover::step> job_{*this};
};

}  // namespace wirebird::broker
