#include "dataplane/broker/flow/memory/memory_budget.hh"

#include "dataplane/broker/flow/publisher.hh"

#include <algorithm>

namespace wirebird::broker {

namespace {

/// What a message leaves free for smaller ones: a multiple of its size, up to a part of the share.
constexpr std::size_t headroom_factor = 64;
constexpr std::size_t headroom_fraction = 8;

/// One whole message with the block in which it ends, but no more than the share of a small arena.
std::size_t reserve_for(std::uint32_t message_bytes_max, std::size_t share) noexcept {
  const std::size_t blocks = message_bytes_max / arena::block_bytes_max + 2;
  return std::min(blocks * arena::block_bytes_max, share);
}

}  // namespace

memory_budget::memory_budget(arena& memory, const heap_rules& heap, timer_wheel& timers,
                             std::uint32_t message_bytes_max) noexcept
    : memory_(memory), heap_(heap), timers_(timers), shares_(shares_of(memory.limit_bytes())) {
  set_message_bytes_max(message_bytes_max);
}

void memory_budget::set_message_bytes_max(std::uint32_t message_bytes_max) noexcept {
  reserve_bytes_ = reserve_for(message_bytes_max, shares_.messages);
  margin_bytes_ = std::min(reserve_bytes_, shares_.output / 4);
}

bool memory_budget::has_room_for_message(const account_state* payer,
                                         std::size_t payload_bytes) const noexcept {
  const std::size_t for_smaller =
      std::min(headroom_factor * payload_bytes, shares_.messages / headroom_fraction);
  const std::size_t left = memory_.limit_bytes() - memory_.used_bytes();
  const std::size_t held = is_divided_ && payer != nullptr ? payer->message_bytes : 0;
  return message_bytes_ + held + reserve_bytes_ + for_smaller < shares_.messages &&
         left > reserve_bytes_;
}

bool memory_budget::is_short_for(const publisher& holder) const noexcept {
  const account_state* const payer = holder.terms().account;
  return !is_divided_ || !has_room_for_message(payer, reserve_bytes_) || lines_are_full(payer);
}

bool memory_budget::may_gather(publisher& asking, std::size_t payload_bytes) noexcept {
  if (has_room_for_message(asking.terms().account, payload_bytes)) return true;
  if (reserve_holder_ == nullptr) reserve_holder_ = &asking;
  return reserve_holder_ == &asking;
}

void memory_budget::on_grown(publisher& holder, std::size_t bytes, instant now) noexcept {
  message_bytes_ += bytes;
  if (account_state* const payer = holder.terms().account) payer->message_bytes += bytes;
  on_half(holder, now);
}

void memory_budget::on_line(publisher& holder, std::size_t bytes, instant now) noexcept {
  line_bytes_ += bytes;
  if (account_state* const payer = holder.terms().account) payer->line_bytes += bytes;
  on_half(holder, now);
}

void memory_budget::on_whole_message(publisher& done, std::size_t bytes) noexcept {
  message_bytes_ -= bytes;
  if (account_state* const payer = done.terms().account) payer->message_bytes -= bytes;
  on_whole(done);
}

void memory_budget::on_whole_line(publisher& done, account_state* payer, std::size_t bytes,
                                  bool has_message) noexcept {
  line_bytes_ -= bytes;
  if (payer != nullptr) payer->line_bytes -= bytes;
  if (!has_message) on_whole(done);
}

void memory_budget::on_half(publisher& holder, instant now) noexcept {
  if (static_cast<list_hook<partial_input_tag>&>(holder).is_linked()) return;
  holder.partial_since = now;
  partial_inputs_.push_back(holder);
}

void memory_budget::on_whole(publisher& done) noexcept {
  if (reserve_holder_ == &done) reserve_holder_ = nullptr;
  static_cast<list_hook<partial_input_tag>&>(done).unlink();
}

void memory_budget::on_resumed(publisher& holder, instant now) noexcept {
  auto& hook = static_cast<list_hook<partial_input_tag>&>(holder);
  if (!hook.is_linked()) return;
  hook.unlink();
  on_half(holder, now);
}

void memory_budget::forget(publisher& closed) noexcept {
  on_whole(closed);
  static_cast<list_hook<memory_wait_tag>&>(closed).unlink();
  if (waiting_.empty()) disarm();
}

void memory_budget::wait(publisher& starved, instant now) noexcept {
  waiting_.push_back(starved);
  if (!is_armed()) timers_.arm(*this, now + retry_time);
}

void memory_budget::close_oldest_halves(instant now) {
  intrusive_list<publisher, partial_input_tag> kept;
  for (std::size_t i = 0; i < looked_at_per_turn && !partial_inputs_.empty(); ++i) {
    publisher& oldest = partial_inputs_.front();
    if (now - oldest.partial_since < half_time) break;
    kept.push_back(partial_inputs_.pop_front());
    // A connection that waits for memory itself could not read.
    if (!static_cast<list_hook<memory_wait_tag>&>(oldest).is_linked() && is_short_for(oldest))
      oldest.on_unfinished_in_shortage(now);
  }
  kept.splice_back(partial_inputs_);
  partial_inputs_.splice_back(kept);
}

void memory_budget::on_timer(instant now) {
  close_oldest_halves(now);
  intrusive_list<publisher, memory_wait_tag> all;
  all.splice_back(waiting_);
  for (std::size_t i = 0; i < retries_per_turn && !all.empty(); ++i) all.pop_front().on_memory(now);
  // Connections that still lack memory are in waiting_ again; they come behind the others.
  all.splice_back(waiting_);
  waiting_.splice_back(all);
  if (!waiting_.empty() && !is_armed()) timers_.arm(*this, now + retry_time);
}

}  // namespace wirebird::broker
