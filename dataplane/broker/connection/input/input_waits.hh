#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/timer_wheel.hh"

#include <chrono>
#include <cstddef>

namespace wirebird::broker {

class memory_budget;
class publisher;
class stored_message;
struct account_state;
struct memory_wait_tag;
struct partial_input_tag;

/// The connections of one worker that hold unfinished input, and those that wait for memory. It
/// charges that input to the memory_budget.
///
/// When the budget has no room for a message, one connection gets the budget's reserve until its
/// message is complete. All others stop reading, so their peers' windows close, and try again every
/// memory_budget::retry_time. Replies and control lines that need memory wait the same way, so none
/// of them is lost.
///
/// Links, and one fast message of a client at a time, overtake the messages that wait.
///
/// While any connection waits, those are closed whose unfinished input has stalled although they
/// could read: after stalled_time_max if memory is used up, and otherwise after abandoned_time_max.
///
/// Invariants, which invariant_checks verifies: the timer is armed while a connection waits, and a
/// closed connection is in neither list and neither holds the reserve nor overtakes.
class input_waits final : public timer {
 public:
  /// lifetime: both arguments outlive this.
  input_waits(memory_budget&, timer_wheel&) noexcept;
  ~input_waits() override;

  /// returns: whether this connection may take a block for its unfinished message; it may get the
  /// reserve for that.
  [[nodiscard]] bool may_gather(publisher&, const stored_message&, instant now) noexcept;
  [[nodiscard]] bool holds_reserve(const publisher& one) const noexcept {
    return reserve_holder_ == &one;
  }
  /// The connection took a block of `bytes` for a message, or for a line, that has arrived in part.
  void on_grown(publisher&, std::size_t bytes, instant now) noexcept;
  void on_line(publisher&, std::size_t bytes, instant now) noexcept;
  /// The connection's message is complete or given up; its blocks had so many bytes.
  void on_whole_message(publisher&, std::size_t bytes) noexcept;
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
  static constexpr std::size_t looked_at_per_turn = 256;  ///< connections with unfinished input

  void on_timer(instant now) override;
  /// Whether this is the one fast message that need not leave room for those nearer to their end.
  [[nodiscard]] bool overtakes(publisher&, const stored_message&, instant now) noexcept;
  /// Whether its input has stalled, and holds memory that its own account lacks.
  [[nodiscard]] bool is_stale(const publisher&, instant now) const noexcept;
  void close_stale(instant now);
  void on_unfinished(publisher&, instant now) noexcept;
  void on_whole(publisher&) noexcept;

  memory_budget& budget_;
  timer_wheel& timers_;
  intrusive_list<publisher, memory_wait_tag> waiting_;
  intrusive_list<publisher, partial_input_tag> partial_inputs_;  ///< looked at in turn
  publisher* reserve_holder_ = nullptr;
  publisher* overtaker_ = nullptr;
  instant overtakes_until_{};  ///< unless it takes another block
};

}  // namespace wirebird::broker
