#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/tenants/account_state.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

namespace wirebird::broker {

class link_session;
struct interest_change;

/// Gets the interest again that one link has refused, once there is room for it. A Wirebird peer
/// repeats its list on request, and this class also answers such requests. Other peers do so only
/// on a new connection, so their link is closed, unless they have withdrawn all refused lines.
///
/// It cannot remember the lines, for which memory was lacking, and keeps a few sums for each
/// account. Lives in the link's session.
///
/// Invariant: while an open link has a gap, the timer is armed and interest_refusals counts it.
class interest_recovery final : private timer {
 public:
  interest_recovery(link_session& link, instant now) noexcept : link_(link), opened_at_(now) {}
  ~interest_recovery() override = default;

  /// A CONNECT or INFO of the peer. Without effect once the link is registered.
  void on_greeting(std::string_view json);
  /// An INFO of the peer. returns: whether it was a request to repeat this server's interest.
  [[nodiscard]] bool take_request(std::string_view json, instant now);
  /// A line has been refused.
  void on_refused(const account_state&, std::string_view origin, const interest_change&);
  /// The peer has withdrawn interest that the link does not hold.
  void on_withdrawn(const account_state&, std::string_view origin, const interest_change&);
  /// A line has been refused in an account that this server lacks.
  void on_refused_in_unknown(std::string_view account);
  /// The snapshot has other accounts.
  void follow_accounts();
  void on_closed() noexcept;
  [[nodiscard]] bool has_gap() const noexcept { return !gaps_.empty(); }

 private:
  /// The refused lines of one account, less the withdrawn ones. A new weight of a queue group
  /// can count again, so the sums can be too high, and the hashes can show a gap where none is
  /// left.
  struct gap {
    std::uint64_t hash_sum = 0;  ///< 0: no line is missing
    std::size_t lines = 0;
    std::size_t bytes = 0;
    unsigned checks_with_room = 0;  ///< in a row, since the last refusal
  };

  void on_timer(instant now) override;
  /// Creates the gap, or restarts its wait. requires: the link is open.
  gap& open_gap(account_id);
  [[nodiscard]] std::uint64_t hash_of(std::string_view origin, const interest_change&) const;
  [[nodiscard]] bool has_room_for(const account_state&, const gap&) const;
  /// returns: whether this account may make the link reconnect now.
  [[nodiscard]] bool take_reconnect(const account_state&, instant now) const;

  link_session& link_;
  instant opened_at_;
  std::map<account_id, gap> gaps_;
  /// A bit for the hash of each unknown account with a refusal, because a peer can invent names.
  std::uint64_t unknown_accounts_ = 0;
  std::size_t known_accounts_ = 0;  ///< the ids below this were checked against those bits
  bool peer_repeats_ = false;
  bool is_requested_ = false;  ///< the peer waits for this server's list
};

}  // namespace wirebird::broker
