#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/timer_wheel.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace wirebird::broker {

class memory_budget;
class publisher;
class stored_message;
struct account_state;
struct claim_tag;
struct memory_wait_tag;
struct partial_input_tag;

/// The connections of one worker that hold unfinished input, and those that wait for memory. It
/// charges that input to the memory_budget.
///
/// When memory is short, a message continues only with a *claim* to all the memory that it lacks.
/// So as many messages finish at once as the memory can hold, whatever the speed of their lines. A
/// claim ends when its message stops growing. Fast messages, and those of links, need no claim, and
/// may use claimed memory that is still free.
///
/// One message of a client and one of a link may continue without any room, because each holds a
/// reserve until it is complete. All other connections stop reading, so their peers' windows close,
/// and try again every memory_budget::retry_time. Replies and control lines that need memory wait
/// the same way, so none of them is lost.
///
/// While any connection waits, those are closed whose unfinished input has stalled although they
/// could read: after stalled_time_max if memory is used up, and otherwise after abandoned_time_max.
///
/// Invariants, which invariant_checks verifies: the timer is armed while a connection waits, the
/// budget has the sum of all claims, and a closed connection is in no list and holds no reserve.
class input_waits final : public timer {
 public:
  /// lifetime: both arguments outlive this.
  input_waits(memory_budget&, timer_wheel&) noexcept;
  ~input_waits() override;

  /// returns: whether this connection may take a block for its unfinished message; it may get a
  /// claim or a reserve for that.
  [[nodiscard]] bool may_gather(publisher&, stored_message&, instant now) noexcept;
  [[nodiscard]] bool holds_reserve(const publisher& one) const noexcept {
    return client_reserve_holder_ == &one || link_reserve_holder_ == &one;
  }
  /// The connection took a block of `bytes` for a message, or for a line, that has arrived in part.
  void on_grown(publisher&, std::size_t bytes, instant now) noexcept;
  void on_line(publisher&, std::size_t bytes, instant now) noexcept;
  /// The connection's message is complete or given up.
  void on_whole_message(publisher&, stored_message&) noexcept;
  /// The same for a line. `payer`: the account that the connection was in when the line began.
  /// `has_message`: the line announced a message that the connection has not received whole.
  void on_whole_line(publisher&, account_state* payer, std::size_t bytes,
                     bool has_message) noexcept;
  /// The connection is closed: it waits for nothing any more.
  void forget(publisher&) noexcept;
  /// Calls publisher::on_memory() soon. requires: the connection has stopped reading.
  void wait(publisher&, instant now) noexcept;

 private:
  friend class invariant_checks;

  static constexpr duration stalled_time_max = std::chrono::seconds(5);
  /// Long enough for a phone in a tunnel.
  static constexpr duration abandoned_time_max = std::chrono::seconds(30);
  static constexpr std::size_t retries_per_turn = 64;
  static constexpr std::size_t looked_at_per_turn = 256;  ///< unfinished inputs, and claims

  void on_timer(instant now) override;
  /// Whether the message has a claim, gets one now, or needs none.
  [[nodiscard]] bool has_turn(const publisher&, stored_message&, std::size_t for_smaller,
                              instant now) noexcept;
  void set_claim(stored_message&, std::uint32_t bytes, instant now) noexcept;
  /// Lowers the claims of messages that have grown, and ends those of the others.
  void review_claims(instant now) noexcept;
  [[nodiscard]] bool take_reserve(publisher&, const stored_message&) noexcept;
  /// Whether its input has stalled, and holds memory that its own account lacks.
  [[nodiscard]] bool is_stale(const publisher&, instant now) const noexcept;
  void close_stale(instant now);
  void on_unfinished(publisher&, instant now) noexcept;
  void on_whole(publisher&) noexcept;

  memory_budget& budget_;
  timer_wheel& timers_;
  intrusive_list<publisher, memory_wait_tag> waiting_;
  intrusive_list<publisher, partial_input_tag> partial_inputs_;  ///< looked at in turn
  intrusive_list<stored_message, claim_tag> claimants_;          ///< likewise
  const publisher* client_reserve_holder_ = nullptr;
  const publisher* link_reserve_holder_ = nullptr;
  std::uint64_t last_claimant_ = 0;  ///< the connection that has just completed a claimed message
};

}  // namespace wirebird::broker
