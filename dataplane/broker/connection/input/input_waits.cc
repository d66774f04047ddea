#include "dataplane/broker/connection/input/input_waits.hh"

#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/memory/memory_budget.hh"
#include "dataplane/broker/memory/stored_message.hh"

#include <algorithm>

namespace wirebird::broker {
namespace {

/// A message is fast while it has arrived at 1 MB/s, beyond what the first round trips may bring.
constexpr duration fast_time_per_byte = std::chrono::microseconds(1);
constexpr duration::rep first_burst_bytes = 32 * 1024;
/// No receive buffer is larger, so a higher number of admitted bytes stands for no limit.
constexpr std::size_t unread_bytes_max = std::size_t{64} << 20U;
/// A fast message that takes no block for so long gives way to another one.
constexpr duration overtaking_time = 4 * memory_budget::retry_time;

}  // namespace

input_waits::input_waits(memory_budget& budget, timer_wheel& timers) noexcept
    : budget_(budget), timers_(timers) {}

input_waits::~input_waits() = default;

bool input_waits::is_stale(const publisher& holder, instant now) const noexcept {
  const duration stalled_for = now - holder.partial_since;
  // A connection that waits for memory itself could not read.
  if (stalled_for < stalled_time_max || holder.is_paused_for(pause_reason::memory)) return false;
  const account_state* const payer = holder.terms().account;
  const std::size_t largest = budget_.reserve_bytes();
  if (!budget_.has_room_for_message(payer, largest, 0) || budget_.lines_are_full(payer))
    return true;
  // The others only leave room for messages nearer to their end, so they are slower, but not stuck.
  return stalled_for >= abandoned_time_max &&
         !budget_.has_room_for_message(payer, largest, largest);
}

bool input_waits::overtakes(publisher& asking, const stored_message& message,
                            instant now) noexcept {
  if (overtaker_ != nullptr && overtaker_ != &asking && now < overtakes_until_) return false;
  // Unread bytes show the speed of a line before its message has taken any memory.
  const std::size_t admitted = asking.admitted_bytes();  // see publisher::on_memory()
  const std::size_t unread = std::min<std::size_t>(
      std::max(asking.transport()->pending().bytes, admitted <= unread_bytes_max ? admitted : 0),
      message.missing());
  const auto arrived =
      static_cast<duration::rep>(message.total_size() - message.missing() + unread);
  const bool is_fast = now - message.begun_at < (arrived - first_burst_bytes) * fast_time_per_byte;
  if (!is_fast && unread < message.missing()) return false;
  overtaker_ = &asking;
  overtakes_until_ = now + overtaking_time;
  return true;
}

bool input_waits::may_gather(publisher& asking, const stored_message& message,
                             instant now) noexcept {
  if (budget_.has_room_for_all()) [[likely]]
    return true;
  const account_state* const payer = asking.terms().account;
  if (budget_.has_room_for_message(payer, message.total_size(), message.missing())) return true;
  // A link carries the messages of many clients. A hub may have thousands of leaf nodes, so those
  // leave room for the other links.
  const link_class link = asking.terms().link;
  if (link != link_class::none && link != link_class::leaf && budget_.leaves_room(payer, 0))
    return true;
  // An account with little else that is unfinished does not wait behind other accounts.
  const bool is_alone = budget_.is_divided() && payer != nullptr &&
                        payer->message_bytes <= message.block_bytes() + arena::block_bytes_max;
  if (budget_.has_room_to_overtake(payer, message.total_size()) &&
      (link == link_class::leaf || is_alone || overtakes(asking, message, now)))
    return true;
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
  if (overtaker_ == &done) overtaker_ = nullptr;
  static_cast<list_hook<partial_input_tag>&>(done).unlink();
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

void input_waits::close_stale(instant now) {
  intrusive_list<publisher, partial_input_tag> kept;
  for (std::size_t i = 0; i < looked_at_per_turn && !partial_inputs_.empty(); ++i) {
    publisher& holder = partial_inputs_.pop_front();
    kept.push_back(holder);
    if (is_stale(holder, now)) holder.on_unfinished_in_shortage(now);
  }
  partial_inputs_.splice_back(kept);
}

void input_waits::on_timer(instant now) {
  close_stale(now);
  intrusive_list<publisher, memory_wait_tag> all;
  all.splice_back(waiting_);
  for (std::size_t i = 0; i < retries_per_turn && !all.empty(); ++i) all.pop_front().on_memory(now);
  // Connections that still lack memory are in waiting_ again; they come behind the others.
  all.splice_back(waiting_);
  waiting_.splice_back(all);
  if (!waiting_.empty() && !is_armed()) timers_.arm(*this, now + memory_budget::retry_time);
}

}  // namespace wirebird::broker
