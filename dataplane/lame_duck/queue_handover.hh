#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/crossing/lame_duck_workers.hh"
#include "dataplane/lame_duck/request_ledger.hh"
#include "dataplane/stream/scheduler.hh"

#include <map>
#include <set>
#include <vector>

namespace wirebird::lame_duck {

using namespace std::chrono_literals;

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
class queue_handover final : public timer, private broker::group_reviewer {
 public:
  struct collaborators {
    broker::lame_duck_port& port;
    timer_wheel& timers;
    stream::scheduler& tasks;
    crossing::lame_duck_workers& workers;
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
    /// When successors replace a group's clients and its leaf nodes, by the hash of the group.
    std::map<std::uint64_t, std::pair<instant, instant>> groups;
  };

  explicit queue_handover(const collaborators& with) noexcept : with_(with) {}

  /// The client has subscribed on another server, and the other servers know that.
  void add_moving_client(std::uint64_t id, instant now);
  /// The server stops. A member that goes on standby by `withdraw_by` has a whole grace period.
  void add_server(request_ledger&, instant first_turn, instant withdraw_by, instant now);
  /// The client's turn has come. returns: the state of its members. requires: add_server().
  [[nodiscard]] const members& hand_over(std::uint64_t id) {
    clients_[id].is_leaving = true;
    return clients_[id].known;
  }
  [[nodiscard]] const survey& last_walk() const noexcept { return known_; }
  void stop() noexcept {
    disarm();
    job_.dequeue();
  }

 private:
  struct standby_quota {
    std::atomic<std::uint32_t>* used;  ///< in lame_duck_workers::standby
    std::uint32_t limit;
    std::uint32_t weight;  ///< the members that the client adds
  };
  struct client {
    bool is_leaving = false;
    bool is_admitted = false;     ///< it counts against its `quotas`, and may go on standby
    bool is_out_of_time = false;  ///< it may go on standby beyond the quotas
    instant moves_until{};
    members known, found;
    std::vector<standby_quota> quotas;
  };

  void on_timer(instant) override { with_.tasks.wake(job_, stream::work_class::background); }
  void step(instant now);
  /// Ends a walk for one client. returns: whether the client is still of interest.
  [[nodiscard]] bool conclude(std::uint64_t id, client&, instant now);
  void on_group(const group&, instant now) override;
  [[nodiscard]] bool belongs_on_standby(const member&, instant now) override;
  /// Whether the stop of the server puts this member on standby, which has a successor.
  [[nodiscard]] bool may_withdraw(const member&, instant now);
  /// When a member stops serving at the latest.
  [[nodiscard]] instant deadline_of(const member_profile&) const noexcept;
  /// When a busy member stops waiting for its quota.
  [[nodiscard]] instant late_turn_of(std::uint64_t id, instant deadline) const noexcept;

  collaborators with_;
  request_ledger* ledger_ = nullptr;  ///< null unless the server stops
  instant first_turn_{}, withdraw_by_ = never;
  std::atomic<std::uint32_t>* on_standby_ =
      nullptr;  ///< of the group under review, like the next two
  std::uint32_t group_size_ = 0;
  std::pair<instant, instant> replaced_at_;
  survey known_, found_;  ///< of the last walk, and of the present one
  std::map<std::uint64_t, client> clients_;
  stream::job<queue_handover, &queue_handover::step> job_{*this};
};

}  // namespace wirebird::lame_duck
