// How connections wait for their turns at the window_pacer.
#include "dataplane/base/flow_limits.hh"
#include "dataplane/tcp/connection.hh"
#include "dataplane/tcp/stack.hh"

#include <utility>

namespace wirebird::tcp {

std::uint32_t receiver::unreserved_bytes() noexcept {
  // The window that was open when pacing began may be in the switch. Reserving the link for it
  // afterwards empties that queue at once.
  if (!std::exchange(is_paced_, true)) reserved_edge_ = earlier(next_, edge_ - receive_window_min);
  return bytes_between(reserved_edge_, possible_edge());
}

void receiver::begin_turn() noexcept {
  awaits_link_ = false;
  if (reserved_edge_ <= edge_) return;
  edge_ = reserved_edge_;
  ack_owed_ = true;
}

void receiver::await_turn(std::uint32_t bytes) noexcept {
  begin_turn();  // of the earlier reservations
  on_reserved(bytes);
  awaits_link_ = true;
}

[[gnu::noinline]] void connection::pace_window(instant now) {
  window_pacer& pacer = env_.pacer;
  if (receiving_.awaits_link()) return;
  // When a distant peer uses its window depends on its congestion control more than on our turns.
  if (!pacer.is_active(now) || sending_.shortest_round_trip() >= distant_round_trip)
    return receiving_.end_pacing();
  const std::uint32_t mss = sending_.numbers().mss;
  const instant exact = env_.tasks.exact_time();
  while (const std::uint32_t bytes = pacer.turn_bytes(receiving_.unreserved_bytes(), mss)) {
    if (!pacer.reserve(tuple, bytes, mss, exact)) {
      receiving_.await_turn(bytes);
      if (receiving_.owes_ack()) owe_output();
      return;
    }
    receiving_.on_reserved(bytes);
  }
}

void connection::on_window_turn(instant now) {
  if (!receiving_.awaits_link() || is_over()) return;
  receiving_.begin_turn();
  pace_window(now);
  receiving_.opens_window(sending_.numbers().mss);
  // The turn must not wait behind the connection's own output.
  if (!emit_acks(now)) owe_output();
}

[[gnu::noinline]] void stack::open_due_windows(instant now) {
  const instant exact = env_.tasks.exact_time();
  while (const std::optional<four_tuple> tuple = env_.pacer.take_due(exact)) {
    flow* const found = flows_.find(*tuple);
    if (found != nullptr && found->what == flow::kind::connection)
      static_cast<connection*>(found)->on_window_turn(now);
  }
}

}  // namespace wirebird::tcp
