// Clients with a slow-consumer policy. Their output stays short, and what does not fit is held.
#include "dataplane/broker/flow/held_messages.hh"
#include "dataplane/broker/flow/overflow_policy.hh"
#include "dataplane/broker/limits.hh"

#include <algorithm>
#include <limits>

namespace wirebird::broker {

namespace {

constexpr std::size_t no_hold_limit = std::numeric_limits<std::size_t>::max();

}  // namespace

void subscriber::set_policy(const auth::slow_consumer_rule& rule, const subject_hash& hash,
                            instant now) {
  if (rule.policy == protocol::slow_consumer_policy::disconnect) {
    if (!has_policy()) return;
    write_all_held(flow_.rules.max_pending / 2, now);
    held_.reset();
    charge_output();
    progress_at_ = now;
    flow_.flushes.add(*this);  // which starts the write deadline
    return;
  }
  if (!has_policy()) held_ = std::make_unique<held_messages>(hash);
  held_->set_rule(rule);
  if (overflow_ != nullptr) overflow_->release_publishers();
  set_policy_marks();
}

protocol::slow_consumer_policy subscriber::policy() const noexcept {
  return has_policy() ? held_->rule().policy : protocol::slow_consumer_policy::disconnect;
}

std::size_t subscriber::pending_bytes() const noexcept {
  return output_->size() + (has_policy() ? held_->bytes() : 0);
}

/// Bytes in flight do not count, so that a long path does not look like a slow reader.
std::uint64_t subscriber::policy_window() const noexcept {
  const std::uint64_t sent = output_->empty() ? 0 : connection_->sent_bytes();
  return std::min(sent + std::min(policy_window_bytes, flow_.marks.lag / 2), flow_.marks.lag);
}

void subscriber::set_policy_marks() noexcept {
  const std::uint64_t window = held_->empty() ? policy_window() : 0;
  own_marks_ = {window, window};
  marks_ = &own_marks_;
}

hold_limits subscriber::limits_of_hold() const noexcept {
  const std::uint64_t own = held_->rule().max_pending;
  const std::size_t heap = held_->heap_bytes();
  // Counted twice, so that the account can still subscribe when its held messages stop growing.
  const std::size_t owed = 2 * std::max(heap, flow_.tenants.charged_heap_bytes(*terms_.account));
  const bool may_grow = heap < backlog_bytes_min || flow_.heap.may_take(owed, 0);
  const memory_budget& budget = flow_.memory_use;
  const std::size_t unused = budget.free_output_bytes();
  const std::size_t left = unused - std::min(unused, budget.output_bytes_of(*terms_.account));
  return {.bytes = own != 0 ? own : flow_.rules.max_pending,
          .heap_bytes = may_grow ? no_hold_limit : heap - heap / held_shrink_fraction,
          .shared_bytes = left / lag_fraction_of_free};
}

void subscriber::hold_message(const offered_message& message, instant now) {
  const bool was_empty = held_->empty();
  const hold_limits most = limits_of_hold();
  count_dropped(held_->add(message, most), now);
  if (held_->rule().policy != protocol::slow_consumer_policy::drop_newest)
    while (held_->exceeds(most) && drop_first_held(now)) {
    }
  held_->charge_to(terms_.account->record);
  if (message.shared != nullptr) charge_output();
  set_policy_marks();
  if (flow_.batch.from.is_watched()) show_pace(flow_.batch.from, now);
  // It is held because the arena has no room, so no progress may follow.
  if (was_empty && output_->empty())
    flow_.timers.arm(write_watch_, now + memory_budget::retry_time);
}

bool subscriber::drop_first_held(instant now) {
  const held_messages::entry& first = held_->front();
  if (!first.is_reply())
    count_dropped({1, first.size}, now);
  else if (first.write_to(*output_))
    flow_.flushes.add(*this);
  else
    return false;
  held_->pop_front();
  return true;
}

void subscriber::count_dropped(const drop_totals& more, instant now) {
  if (more.messages == 0) return;
  dropped_.messages += more.messages;
  dropped_.bytes += more.bytes;
  flow_.counts.policy_dropped_msgs.add(more.messages);
  flow_.counts.policy_dropped_bytes.add(more.bytes);
  on_dropped(now);
}

bool subscriber::hold_reply(std::string_view bytes, instant now) {
  if (held_->empty()) return false;
  held_->add_reply(bytes);
  held_->charge_to(terms_.account->record);
  const std::size_t replies = held_->reply_bytes();
  if (replies > backlog_bytes_min && !flow_.heap.may_take(2 * replies, 0))
    close_as_slow(flow_.counts.slow_consumers_no_memory, close_reason::slow_consumer_pending_bytes,
                  now);
  else
    check_pending(now);
  return true;
}

bool subscriber::write_held(std::uint64_t output_max, instant now) {
  session_traffic written;
  const std::uint64_t end = output_->end_position();
  bool has_room = true;
  while (!held_->empty() && output_->size() <= output_max) {
    const held_messages::entry& first = held_->front();
    has_room = first.write_to(*output_);
    if (!has_room) break;
    written.out_msgs += first.is_reply() ? 0U : 1U;
    written.out_bytes += first.size;
    held_->pop_front();
  }
  if (output_->end_position() == end) return has_room;
  held_->charge_to(terms_.account->record);
  flow_.counts.out_msgs.add(written.out_msgs);
  flow_.counts.out_bytes.add(written.out_bytes);
  terms_.account->traffic.out_msgs += written.out_msgs;
  terms_.account->traffic.out_bytes += written.out_bytes;
  on_delivered(written.out_msgs, written.out_bytes, false, now, now);
  if (flow_.memory_use.output_is_full()) flow_.replies_lack_room = true;
  return has_room;
}

void subscriber::write_all_held(std::uint64_t bytes_max, instant now) {
  static_cast<void>(write_held(output_->size() + bytes_max, now));
  while (!held_->empty())
    if (!drop_first_held(now)) held_->pop_front();
}

void subscriber::follow_policy(instant now) {
  if (!held_->empty() && !write_held(policy_window(), now))
    flow_.timers.arm(write_watch_, now + memory_budget::retry_time);
  set_policy_marks();
}

}  // namespace wirebird::broker
