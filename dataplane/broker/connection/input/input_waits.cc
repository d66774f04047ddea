#include "dataplane/broker/connection/input/input_waits.hh"

#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/memory/memory_budget.hh"

namespace wirebird::broker {

input_waits::input_waits(memory_budget& budget, timer_wheel& timers) noexcept
    : budget_(budget), timers_(timers) {}

input_waits::~input_waits() = default;

bool input_waits::is_short_for(const publisher& holder) const noexcept {
  const account_state* const payer = holder.terms().account;
  return !budget_.is_divided() || !budget_.has_room_for_message(payer, budget_.reserve_bytes()) ||
         budget_.lines_are_full(payer);
}

bool input_waits::may_gather(publisher& asking, std::size_t payload_bytes) noexcept {
  if (budget_.has_room_for_message(asking.terms().account, payload_bytes)) return true;
  if (reserve_holder_ == nullptr) reserve_holder_ = &asking;
  return reserve_holder_ == &asking;
}

void input_waits::on_grown(publisher& holder, std::size_t bytes, instant now) noexcept {
  budget_.charge_message(holder.terms().account, bytes);
  on_unfinished(holder, now);
}

void input_waits::on_line(publisher& holder, std::size_t bytes, instant now) noexcept {
  budget_.charge_line(holder.terms().account, bytes);
  on_unfinished(holder, now);
}

void input_waits::on_whole_message(publisher& done, std::size_t bytes) noexcept {
  budget_.refund_message(done.terms().account, bytes);
  on_whole(done);
}

void input_waits::on_whole_line(publisher& done, account_state* payer, std::size_t bytes,
                                bool has_message) noexcept {
  budget_.refund_line(payer, bytes);
  if (!has_message) on_whole(done);
}

void input_waits::on_unfinished(publisher& holder, instant now) noexcept {
  if (static_cast<list_hook<partial_input_tag>&>(holder).is_linked()) return;
  holder.partial_since = now;
  partial_inputs_.push_back(holder);
}

void input_waits::on_whole(publisher& done) noexcept {
  if (reserve_holder_ == &done) reserve_holder_ = nullptr;
  static_cast<list_hook<partial_input_tag>&>(done).unlink();
}

void input_waits::on_resumed(publisher& holder, instant now) noexcept {
  auto& hook = static_cast<list_hook<partial_input_tag>&>(holder);
  if (!hook.is_linked()) return;
  hook.unlink();
  on_unfinished(holder, now);
}

void input_waits::forget(publisher& closed) noexcept {
  on_whole(closed);
  static_cast<list_hook<memory_wait_tag>&>(closed).unlink();
  if (waiting_.empty()) disarm();
}

void input_waits::wait(publisher& starved, instant now) noexcept {
  waiting_.push_back(starved);
  if (!is_armed()) timers_.arm(*this, now + memory_budget::retry_time);
}

void input_waits::close_oldest_unfinished(instant now) {
  intrusive_list<publisher, partial_input_tag> kept;
  for (std::size_t i = 0; i < looked_at_per_turn && !partial_inputs_.empty(); ++i) {
    publisher& oldest = partial_inputs_.front();
    if (now - oldest.partial_since < unfinished_time_max) break;
    kept.push_back(partial_inputs_.pop_front());
    // A connection that waits for memory itself could not read.
    if (!static_cast<list_hook<memory_wait_tag>&>(oldest).is_linked() && is_short_for(oldest))
      oldest.on_unfinished_in_shortage(now);
  }
  kept.splice_back(partial_inputs_);
  partial_inputs_.splice_back(kept);
}

void input_waits::on_timer(instant now) {
  close_oldest_unfinished(now);
  intrusive_list<publisher, memory_wait_tag> all;
  all.splice_back(waiting_);
  for (std::size_t i = 0; i < retries_per_turn && !all.empty(); ++i) all.pop_front().on_memory(now);
  // Connections that still lack memory are in waiting_ again; they come behind the others.
  all.splice_back(waiting_);
  waiting_.splice_back(all);
  if (!waiting_.empty() && !is_armed()) timers_.arm(*this, now + memory_budget::retry_time);
}

}  // namespace wirebird::broker
