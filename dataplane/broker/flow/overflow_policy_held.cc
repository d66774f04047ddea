// Clients with a slow-consumer policy. Their output stays short, and what does not fit is held.
#include "dataplane/broker/flow/overflow_policy.hh"
#include "dataplane/broker/flow/traffic_counts.hh"

#include <algorithm>

namespace wirebird::broker {

void overflow_policy::set_policy(const auth::slow_consumer_rule& rule, const subject_hash& hash,
                                 instant now) {
  if (rule.policy == protocol::slow_consumer_policy::disconnect) {
    write_all_held(with_.rules.max_pending / 2, now);
    held_.reset();
    owner_.has_policy_ = false;
    owner_.charge_output();
    owner_.progress_at_ = now;
    owner_.flow_.flushes.add(owner_);  // which starts the write deadline
    return;
  }
  if (!std::exchange(owner_.has_policy_, true)) held_ = std::make_unique<held_messages>(hash);
  held_->set_rule(rule);
  release_publishers();
  set_policy_marks();
}

/// Bytes in flight do not count, so that a long path does not look like a slow reader.
std::uint64_t overflow_policy::policy_window() const noexcept {
  const std::uint64_t sent = output().empty() ? 0 : owner_.connection_->sent_bytes();
  return std::min(sent + std::min(policy_window_bytes, owner_.flow_.marks.lag / 2),
                  owner_.flow_.marks.lag);
}

void overflow_policy::set_policy_marks() noexcept {
  const std::uint64_t window = held_->empty() ? policy_window() : 0;
  owner_.own_marks_ = {window, window};
  owner_.marks_ = &owner_.own_marks_;
}

hold_limits overflow_policy::limits_of_hold() const noexcept {
  const std::uint64_t own = held_->rule().max_pending;
  const std::size_t heap = held_->heap_bytes();
  // Counted twice, so that the account can still subscribe when its held messages stop growing.
  const std::size_t owed =
      2 * std::max(heap, owner_.flow_.tenants.charged_heap_bytes(*owner_.terms_.account));
  const bool may_grow = heap < backlog_bytes_min || owner_.flow_.heap.may_take(owed, 0);
  const memory_budget& budget = owner_.flow_.memory_use;
  const std::size_t unused = budget.free_output_bytes();
  const std::size_t left =
      unused - std::min(unused, budget.output_bytes_of(*owner_.terms_.account));
  return {.bytes = own != 0 ? own : with_.rules.max_pending,
          .heap_bytes = may_grow ? SIZE_MAX : heap - heap / held_shrink_fraction,
          .shared_bytes = left / lag_fraction_of_free};
}

void overflow_policy::hold_message(const offered_message& message, instant now) {
  owner_.flow_.flushes.note_output();
  const bool was_empty = held_->empty();
  const hold_limits most = limits_of_hold();
  count_dropped(held_->add(message, most), now);
  if (held_->rule().policy != protocol::slow_consumer_policy::drop_newest)
    while (held_->exceeds(most) && drop_first_held(now)) {
    }
  held_->charge_to(owner_.terms_.account->record);
  if (message.shared != nullptr) owner_.charge_output();
  set_policy_marks();
  if (owner_.flow_.batch.from.is_watched()) owner_.show_pace(owner_.flow_.batch.from, now);
  // It is held because the arena has no room, so no progress may follow.
  if (was_empty && output().empty())
    with_.timers.arm(owner_.write_watch_, now + memory_budget::retry_time);
}

bool overflow_policy::drop_first_held(instant now) {
  const held_messages::entry& first = held_->front();
  if (!first.is_reply())
    count_dropped({1, first.size}, now);
  else if (first.write_to(output()))
    owner_.flow_.flushes.add(owner_);
  else
    return false;
  held_->pop_front();
  return true;
}

void overflow_policy::count_dropped(const drop_totals& more, instant now) {
  if (more.messages == 0) return;
  owner_.dropped_.messages += more.messages;
  owner_.dropped_.bytes += more.bytes;
  with_.counts.policy_dropped_msgs.add(more.messages);
  with_.counts.policy_dropped_bytes.add(more.bytes);
  owner_.flow_.batch.guard.call(&owner_)->on_dropped(now);
}

bool overflow_policy::hold_reply(std::string_view bytes, instant now) {
  if (held_->empty()) return false;
  owner_.flow_.flushes.note_output();
  held_->add_reply(bytes);
  held_->charge_to(owner_.terms_.account->record);
  const std::size_t replies = held_->reply_bytes();
  if (replies > backlog_bytes_min && !owner_.flow_.heap.may_take(2 * replies, 0))
    owner_.close_as_slow(with_.counts.slow_consumers_no_memory,
                         close_reason::slow_consumer_pending_bytes, now);
  else
    owner_.check_pending(now);
  return true;
}

bool overflow_policy::write_held(std::uint64_t output_max, instant now) {
  session_traffic written;
  const std::uint64_t end = output().end_position();
  bool has_room = true;
  while (!held_->empty() && output().size() <= output_max) {
    const held_messages::entry& first = held_->front();
    has_room = first.write_to(output());
    if (!has_room) break;
    written.out_msgs += first.is_reply() ? 0U : 1U;
    written.out_bytes += first.size;
    held_->pop_front();
  }
  if (output().end_position() == end) return has_room;
  held_->charge_to(owner_.terms_.account->record);
  count_output(with_.counts, *owner_.terms_.account, link_class::none, written.out_msgs,
               written.out_bytes);
  owner_.on_delivered(written.out_msgs, written.out_bytes, false, now, now);
  if (owner_.flow_.memory_use.output_is_full()) owner_.flow_.replies_lack_room = true;
  return has_room;
}

void overflow_policy::write_all_held(std::uint64_t bytes_max, instant now) {
  static_cast<void>(write_held(output().size() + bytes_max, now));
  while (!held_->empty())
    if (!drop_first_held(now)) held_->pop_front();
}

void overflow_policy::follow_policy(instant now) {
  if (!held_->empty() && !write_held(policy_window(), now))
    with_.timers.arm(owner_.write_watch_, now + memory_budget::retry_time);
  set_policy_marks();
}

}  // namespace wirebird::broker
