#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/timer_wheel.hh"

#include <chrono>
#include <cstddef>

namespace wirebird::broker {

class memory_budget;
class publisher;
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
/// While any connection waits, those are closed that have held unfinished input for longer than
/// unfinished_time_max although they could read, the oldest first.
///
/// Invariants, which invariant_checks verifies: the timer is armed while a connection waits, and a
/// closed connection is in neither list and does not hold the reserve.
class input_waits final : public timer {
 public:
  /// lifetime: both arguments outlive this.
  input_waits(memory_budget&, timer_wheel&) noexcept;
  ~input_waits() override;

  /// returns: whether this connection may take a block for its unfinished message; it may get the
  /// reserve for that.
  [[nodiscard]] bool may_gather(publisher&, std::size_t payload_bytes) noexcept;
  /// The connection took a block of `bytes` for a message, or for a line, that has arrived in part.
  void on_grown(publisher&, std::size_t bytes, instant now) noexcept;
  void on_line(publisher&, std::size_t bytes, instant now) noexcept;
  /// The connection's message is complete or given up; its blocks had so many bytes.
  void on_whole_message(publisher&, std::size_t bytes) noexcept;
  /// The same for a line. `payer`: the account that the connection was in when the line began.
  /// `has_message`: the line announced a message that the connection has not received whole.
  void on_whole_line(publisher&, account_state* payer, std::size_t bytes,
                     bool has_message) noexcept;
  /// The connection reads again, so its unfinished_time_max starts again.
  void on_resumed(publisher&, instant now) noexcept;
  /// The connection is closed: it waits for nothing any more.
  void forget(publisher&) noexcept;
  /// Calls publisher::on_memory() soon. requires: the connection has stopped reading.
  void wait(publisher&, instant now) noexcept;

 private:
  friend class invariant_checks;

  static constexpr duration unfinished_time_max = std::chrono::seconds(5);
  static constexpr std::size_t retries_per_turn = 64;
  static constexpr std::size_t looked_at_per_turn = 256;  ///< connections with unfinished input

  void on_timer(instant now) override;
  /// Whether memory is short for this connection, and not only for other accounts.
  [[nodiscard]] bool is_short_for(const publisher&) const noexcept;
  void close_oldest_unfinished(instant now);
  void on_unfinished(publisher&, instant now) noexcept;
  void on_whole(publisher&) noexcept;

  memory_budget& budget_;
  timer_wheel& timers_;
  intrusive_list<publisher, memory_wait_tag> waiting_;
  /// By publisher::partial_since, the oldest first.
  intrusive_list<publisher, partial_input_tag> partial_inputs_;
  publisher* reserve_holder_ = nullptr;
};

}  // namespace wirebird::broker
