// Clients whose policy has an `interval`. Their values wait apart from the held messages, and have
// their own part of the output, so that neither kind delays the other.
#include "dataplane/broker/flow/policy/drop_policy.hh"
#include "dataplane/broker/flow/policy/interval_values.hh"
#include "dataplane/broker/flow/traffic_counts.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::broker {
namespace {

/// Values that become due within this part of the interval leave together, in one write.
constexpr int interval_turns = 8;
/// With many clients a turn is longer, up to the interval, so that the writes of all turns take
/// only about a tenth of the worker's time and do not hold up the feed.
constexpr duration turn_time_per_client = std::chrono::microseconds(100);
/// Entries that one turn looks at.
constexpr std::size_t interval_entries_per_turn = 4096;

protocol::message_op line_of_value(const interval_entry& one, const value_view& value) noexcept {
  const auto header_size = static_cast<std::uint32_t>(value.headers.size());
  const bool has_headers = header_size != 0 && one.by->owner->terms().headers;
  return {.subject = one.subject->text,
          .sid = one.by->sid(),
          .header_size = header_size,
          .total_size = value.size - (has_headers ? 0 : header_size),
          .has_headers = has_headers};
}

offered_message offer_of_value(const protocol::message_op& line, const shared_value& value,
                               const subscriber& to) noexcept {
  return {.line = line,
          .tail = line.has_headers ? value.text() : value.view().payload,
          .hides_line = to.terms().is_mqtt,
          .is_value = true,
          .is_released = true};
}

/// The maximum of an MQTT subscription is no limit.
bool has_got_its_maximum(const subscription& by) noexcept {
  return by.max != 0 && by.delivered >= by.max && !by.owner->terms().is_mqtt;
}

}  // namespace

bool drop_policy::has_interval_for(const subscription& by,
                                   std::string_view subject) const noexcept {
  return values_ != nullptr && by.group == nullptr && is_value_subject(held_.rule(), subject);
}

void drop_policy::begin_interval() {
  std::unique_ptr<interval_subjects>& subjects = flow_.intervals;
  if (subjects == nullptr) subjects = std::make_unique<interval_subjects>(hash_);
  values_ = std::make_unique<interval_values>(*subjects, totals_.conflated);
}

void drop_policy::end_interval() noexcept {
  values_.reset();
  interval_timer_.disarm();
  value_bytes_ = 0;
}

std::size_t drop_policy::waiting_bytes() const noexcept {
  return held_.bytes() + (values_ == nullptr ? 0 : values_->bytes());
}

/// An upper bound, because other output may lie between the values.
std::uint64_t drop_policy::unsent_value_bytes() const noexcept {
  if (value_bytes_ == 0 || output().begin_position() >= values_end_) return 0;
  const std::uint64_t sent_to = output().begin_position() + owner_.transport()->sent_bytes();
  return std::min(value_bytes_, values_end_ - std::min(values_end_, sent_to));
}

bool drop_policy::has_room_for_value(const interval_entry* known, std::string_view subject,
                                     const value_view& value) const noexcept {
  const std::size_t bytes = shared_value::bytes_for(value.headers.size() + value.payload.size());
  const std::size_t paid = known == nullptr ? 0 : known->slot().paid_bytes;
  if (bytes <= paid || values_->is_only(known)) return true;
  const std::size_t state = known == nullptr ? interval_values::bytes_of_entry(subject) : 0;
  const std::size_t kept = values_->bytes();
  // A value that leaves at once needs no memory, however large it is.
  const bool leaves = known == nullptr && values_->first_ready() == nullptr &&
                      unsent_value_bytes() < unsent_max() / 2;
  const std::size_t wanted =
      kept + state + (leaves ? std::min(bytes, paid_value_bytes_max) : bytes);
  return wanted - paid <= pending_max() && may_grow_heap(kept);
}

void drop_policy::conflate(subscription& by, std::string_view subject, const value_view& value,
                           instant now) {
  flow_.flushes.note_output();
  interval_subjects& subjects = *flow_.intervals;
  interval_entry* known = values_->find(by, subject);
  if (known != nullptr && known->slot().is_waiting()) {
    ++totals_.conflated;
    flow_.counts.policy_conflated_msgs.add();
  } else if (known != nullptr && known->due <= now && !subjects.is_overloaded(now)) {
    values_->erase(*std::exchange(known, nullptr));  // the timer may be late by a turn
  }
  if (has_room_for_value(known, subject, value)) {
    const bool is_first = known == nullptr;
    if (is_first) subjects.on_first_value(now);
    values_->store(is_first ? values_->add(by, subject) : *known, value);
    if (is_first) write_ready_values(now);
  } else {
    // The waiting value is outdated now, but its subject's interval continues.
    if (known != nullptr && known->slot().is_waiting()) values_->discard(*known);
    if (loss_ledger* const losses = held_.losses()) losses->add_behind(by.sid());
    count_dropped({{1, value.size}}, now);
  }
  values_->charge_to(owner_.terms().account->record);
  if (flow_.batch.from.is_watched()) owner_.show_pace(flow_.batch.from, now);
}

bool drop_policy::write_value(interval_entry& one, instant now) {
  const shared_value& value = one.slot().value;
  const protocol::message_op line = line_of_value(one, value.view());
  value_entry_.assign(offer_of_value(line, value, owner_));
  const std::uint64_t begin = owner_.output().end_position();
  const std::uint64_t unsent = unsent_value_bytes();
  const bool is_written = write_entry(value_entry_);
  if (value_entry_.text.size() > paid_value_bytes_max) std::string().swap(value_entry_.text);
  if (!is_written) return false;
  values_end_ = output().end_position();
  value_bytes_ = unsent + (values_end_ - begin);
  count_output(flow_.counts, *owner_.terms().account, link_class::none, 1, line.total_size);
  // The first values of a wide fan-out gather like its other messages. With a write for each, a
  // round over all subjects could outlast the interval, so that every value would be a first one.
  owner_.on_delivered(1, line.total_size, flow_.batch.is_bulk, now, now);
  if (flow_.memory_use.output_is_full()) flow_.replies_lack_room = true;
  return true;
}

void drop_policy::rest(interval_entry& one, instant now) noexcept {
  values_->rest(one, now + held_.rule().interval);
  if (!interval_timer_.is_armed()) flow_.timers.arm(interval_timer_, values_->next_due());
}

/// A value counts for UNSUB only now, because the client never sees those that were replaced.
void drop_policy::on_value_left(interval_entry& one, instant now) {
  values_->release(one);
  rest(one, now);
  ++one.by->delivered;
}

void drop_policy::retire_if_complete(subscription& by) {
  if (has_got_its_maximum(by)) owner_.retire(by);
}

void drop_policy::write_ready_values(instant now) {
  const std::uint64_t end = output().end_position();
  const std::uint64_t most = unsent_max() / 2;
  while (interval_entry* const first = values_->first_ready()) {
    if (unsent_value_bytes() >= most) break;
    if (held_.has_message(first->subject->text, first->by->sid())) {
      rest(*first, now);  // or it would overtake that older message
    } else if (write_value(*first, now)) {
      on_value_left(*first, now);
      retire_if_complete(*first->by);
    } else {
      flow_.timers.arm(interval_timer_, now + memory_budget::retry_time);
      break;
    }
  }
  if (output().end_position() != end) set_policy_marks();
}

void drop_policy::on_interval(instant now) {
  const std::size_t twice = 2 * values_->bytes();
  const bool keeps_subjects =
      flow_.intervals->is_overloaded(now) && twice < pending_max() && may_grow_heap(twice);
  values_->wake(now, interval_entries_per_turn,
                keeps_subjects ? now + held_.rule().interval : never);
  const instant due = values_->next_due();
  if (due != never) {
    const duration interval = held_.rule().interval;
    const instant next_turn = now + std::clamp(flow_.intervals->clients * turn_time_per_client,
                                               interval / interval_turns, interval);
    flow_.timers.arm(interval_timer_, due <= now ? now : std::max(due, next_turn));
  }
  write_ready_values(now);
  values_->charge_to(owner_.terms().account->record);
}

/// A client that sends PINGs and reads nothing must not fill its output.
std::uint64_t drop_policy::end_of_release() noexcept {
  const std::uint64_t most = std::min(pending_max() + unsent_max(), flow_.marks.lag / 2);
  const std::uint64_t end = owner_.output().end_position();
  return end + most - std::min(most, unsent_value_bytes());
}

void drop_policy::release_value(interval_entry& one, std::uint64_t output_end, instant now) {
  if (output().end_position() >= output_end ||
      held_.has_message(one.subject->text, one.by->sid()) || !write_value(one, now)) {
    const shared_value& value = one.slot().value;
    const protocol::message_op line = line_of_value(one, value.view());
    add_held(offer_of_value(line, value, owner_), now);
  }
  on_value_left(one, now);
  set_policy_marks();
}

void drop_policy::release_values(std::uint64_t output_end, instant now) {
  while (interval_entry* const first = values_->first_waiting()) {
    release_value(*first, output_end, now);
    retire_if_complete(*first->by);
  }
}

[[gnu::noinline]] void drop_policy::release_values(instant now) {
  if (values_ != nullptr) release_values(end_of_release(), now);
}

void drop_policy::release_value_of(subscription& by, std::string_view subject, instant now) {
  interval_entry* const known = values_ == nullptr ? nullptr : values_->find(by, subject);
  if (known == nullptr || !known->slot().is_waiting()) return;
  release_value(*known, end_of_release(), now);
  retire_if_complete(by);
}

void drop_policy::release_values_of(const subscription& by, instant now) {
  if (values_ == nullptr) return;
  const std::uint64_t output_end = end_of_release();
  while (interval_entry* const first = values_->first_of(by)) {
    if (first->slot().is_waiting() && !has_got_its_maximum(by))
      release_value(*first, output_end, now);
    values_->erase(*first);
  }
  values_->charge_to(owner_.terms().account->record);
}

}  // namespace wirebird::broker
