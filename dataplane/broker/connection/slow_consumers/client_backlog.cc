#include "dataplane/broker/connection/slow_consumers/client_backlog.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/api/session_port.hh"
#include "dataplane/broker/connection/output/traffic_counts.hh"
#include "dataplane/broker/connection/slow_consumers/interval_client.hh"
#include "protocol/loss_notice.hh"

#include <algorithm>
#include <string>
#include <utility>

namespace wirebird::broker {

namespace {

/// A backlog shrinks only when its reader gets another message. So messages that could be replaced
/// must stop piling up well before may_grow_heap() refuses the values of other readers: at
/// half of the heap, and earlier if one reader or account holds much of that.
bool is_heap_short_for_deferred(const subscriber& reader, std::size_t held_bytes) noexcept {
  constexpr std::size_t free_per_held = 4;
  const output_context& flow = reader.flow();
  const std::size_t of_account = flow.tenants.charged_heap_bytes(*reader.terms().account);
  const std::size_t required = free_per_held * std::max(held_bytes, of_account);
  return !flow.heap.may_take(std::max(required, committed_heap_bytes()), 0);
}

}  // namespace

client_backlog::client_backlog(subscriber& owner, policy_totals& totals,
                               subscriptions& interest) noexcept
    : owner_(owner),
      flow_(owner.flow()),
      totals_(totals),
      interest_(interest),
      held_(interest.hash()) {}

client_backlog::~client_backlog() = default;

bool client_backlog::set_rule(const auth::slow_consumer_rule& rule, instant now) {
  const auth::slow_consumer_rule& before = held_.rule();
  // The tables of MQTT clients hold packets, which depend on `report_loss`.
  const bool changes_tables = interval_rule_of(before) != interval_rule_of(rule) ||
                              (owner_.terms().is_mqtt && before.report_loss != rule.report_loss);
  if (changes_tables) {
    release_values(now);
    values_.reset();
  }
  if (changes_tables && rule.interval != duration::zero()) {
    if (flow_.intervals == nullptr)
      flow_.intervals = std::make_unique<interval_groups>(flow_, interest_);
    values_ =
        std::make_unique<interval_client>(*this, owner_, totals_, flow_.intervals->group_for(rule));
  }
  if (before.max_unsent != rule.max_unsent) burst_ = {};
  held_.set_rule(rule);
  set_policy_marks();
  return changes_tables && values_ != nullptr;
}

std::size_t client_backlog::waiting_bytes() const noexcept {
  return held_.bytes() + (values_ == nullptr ? 0 : values_->pending_value_bytes());
}

bool client_backlog::is_over_limit() const noexcept {
  return output().size() + held_.reply_bytes() >
         flow_.rules.max_pending + flow_.under_way_max(false) + flow_.limits.max_payload;
}

std::uint64_t client_backlog::unsent_max() const noexcept {
  const std::uint64_t own = held_.rule().max_unsent;
  return std::min(own != 0 ? own : policy_window_bytes, flow_.marks.lag / 2);
}

std::uint64_t client_backlog::pending_max() const noexcept {
  const std::uint64_t own = held_.rule().max_pending;
  return own != 0 ? own : flow_.rules.max_pending;
}

/// Bytes in flight do not count, so that a long path does not look like a slow reader. Nor do the
/// values of an interval.
std::uint64_t client_backlog::policy_window() const noexcept {
  const std::uint64_t sent = output().empty() ? 0 : owner_.transport()->sent_bytes();
  return std::min(sent + unsent_max(), flow_.marks.lag) +
         (values_ == nullptr ? 0 : values_->unsent_bytes());
}

void client_backlog::set_policy_marks() noexcept {
  const std::uint64_t window = held_.empty() ? policy_window() : 0;
  const bool examines_each = values_ != nullptr || held_.losses() != nullptr;
  owner_.set_own_marks({window, examines_each ? 0 : window});
}

bool client_backlog::has_heap_for(std::size_t used_bytes) const noexcept {
  // Counted twice, so that the account can still subscribe when its held messages stop growing.
  const std::size_t required =
      2 * std::max(used_bytes, flow_.tenants.charged_heap_bytes(*owner_.terms().account));
  return flow_.heap.may_take(required, 0);
}

bool client_backlog::may_grow_heap(std::size_t used_bytes) const noexcept {
  return used_bytes < backlog_bytes_min || has_heap_for(used_bytes);
}

held_limits client_backlog::backlog_limits() const noexcept {
  const std::size_t heap = held_.heap_bytes();
  const memory_budget& budget = flow_.memory_use;
  const std::size_t unused = budget.free_output_bytes();
  const std::size_t left =
      unused - std::min(unused, budget.output_bytes_of(*owner_.terms().account));
  return {.bytes = pending_max(),
          .heap_bytes = may_grow_heap(heap) ? SIZE_MAX : heap - heap / held_shrink_fraction,
          .shared_bytes = left / lag_fraction_of_free};
}

[[gnu::noinline]] policy_path client_backlog::choose_path(subscription& by,
                                                          const protocol::batch_item& shown,
                                                          instant now) {
  if (values_ != nullptr) {
    const value_reader* const reader =
        is_value_subject(held_.rule(), shown.subject) ? values_->find(by) : nullptr;
    if (reader != nullptr && shown.reply.empty() && !reader->readers->is_shared() &&
        reader->readers->has_memory_for(shown.subject.size() + shown.total_size))
      return policy_path::interval;
    values_->serve(now, flow_.batch.is_bulk);  // values that have been released come first
    if (by.retired) return policy_path::none;  // its last message was one of those values
    if (reader != nullptr) values_->flush_subject(by, shown.subject, now);  // to keep its order
    values_->retire_if_complete(by);
    if (by.retired) return policy_path::none;
  }
  if (must_hold()) return policy_path::held;
  const loss_ledger* const losses = held_.losses();
  if (losses == nullptr || !(owner_.terms().headers || owner_.terms().is_mqtt))
    return policy_path::direct;
  // Only a held message can get other headers.
  const bool may_change =
      (shown.has_headers() && owner_.terms().headers) || losses->due(by.sid()) != 0;
  return may_change ? policy_path::held : policy_path::direct;
}

[[gnu::noinline]] void client_backlog::release_values(instant now) {
  if (values_ != nullptr) values_->flush(now);
}

void client_backlog::release_value_of(subscription& by, std::string_view subject, instant now) {
  if (values_ != nullptr) values_->flush_subject(by, subject, now);
}

void client_backlog::hold_message(const offered_message& message, instant now) {
  add_held(message, now);
  if (held_.losses() != nullptr && held_.size() == 1) refill_output(now);
  if (flow_.batch.from.is_watched()) owner_.show_pace(flow_.batch.from, now);
}

void client_backlog::add_held(const offered_message& message, instant now) {
  flow_.flushes.note_output();
  const bool was_empty = held_.empty();
  if (held_.rule().max_unsent != 0) {
    burst_.on_held(was_empty, now);
    watch_burst(now);
  }
  const held_limits most = backlog_limits();
  // With `subjects`, only values are replaced as long as everything fits.
  const bool names_values = !held_.rule().subjects.empty();
  const bool replaces = names_values ? message.is_released : !defers_replacements();
  count_dropped(held_.add(message, most, replaces), now);
  if (((names_values || defers_replacements()) && held_.exceeds(most)) ||
      (names_values && is_heap_short_for_deferred(owner_, held_.heap_bytes())))
    end_burst(now);
  if (held_.rule().policy != protocol::slow_consumer_policy::drop_newest)
    while (held_.exceeds(most) && drop_first_held(now)) {
    }
  held_.charge_to(owner_.terms().account->record);
  if (message.shared != nullptr) owner_.charge_output();
  set_policy_marks();
  // The message is held because the arena is full, so no progress may follow.
  if (was_empty && output().empty()) owner_.follow_policy_at(now + memory_budget::retry_time);
}

bool client_backlog::defers_replacements() const noexcept {
  const auth::slow_consumer_rule& rule = held_.rule();
  return rule.max_unsent != 0 && rule.policy == protocol::slow_consumer_policy::keep_last &&
         rule.subjects.empty() && !burst_.is_behind();
}

void client_backlog::watch_burst(instant now) {
  const auto round_trip = [this] { return owner_.transport()->facts().round_trip; };
  if (defers_replacements() && burst_.has_waited_too_long(now, round_trip)) end_burst(now);
}

void client_backlog::end_burst(instant now) {
  burst_.fall_behind();
  count_dropped(held_.replace_outdated(), now);
}

bool client_backlog::drop_first_held(instant now) {
  const held_messages::entry& first = held_.front();
  if (!first.is_reply())
    count_dropped({{1, first.size}}, now);
  else if (first.write_to(owner_.output()))
    flow_.flushes.add(owner_);
  else
    return false;
  held_.pop_front(true);
  return true;
}

void client_backlog::count_dropped(const drop_outcome& outcome, instant now) {
  const drop_totals& more = outcome.dropped;
  if (more.messages == 0) return;
  totals_.replaced += outcome.replaced;
  if (held_.losses() != nullptr) totals_.unreported += more.messages - outcome.replaced;
  flow_.counts.policy_dropped_msgs.add(more.messages);
  flow_.counts.policy_dropped_bytes.add(more.bytes);
  flow_.counts.policy_replaced_msgs.add(outcome.replaced);
  owner_.count_dropped(more, now);
}

bool client_backlog::write_entry(const held_messages::entry& one) {
  loss_ledger* const losses = held_.losses();
  if (losses == nullptr || one.is_reply()) return one.write_to(owner_.output());
  std::uint64_t count = losses->due(one.sid());
  if (const client_dialect* const mqtt = owner_.dialect()) {
    const std::size_t bytes_max = count == 0 ? 0 : mqtt->property_packet_bytes_max();
    const std::string packet =
        bytes_max == 0 ? std::string()
                       : protocol::with_loss_property(std::string_view(one.text).substr(one.hidden),
                                                      count, bytes_max);
    if (packet.empty()) return one.write_to(owner_.output());
    if (!owner_.output().append_copy(as_bytes(packet))) return false;
  } else {
    std::string buffer;
    const std::string_view block = one.headers(buffer);
    if (!owner_.terms().headers || !protocol::can_take_loss_header(block)) count = 0;
    if (count == 0 && !protocol::mentions_loss_header(block)) return one.write_to(owner_.output());
    if (!one.write_to(owner_.output(), block.size(), protocol::with_loss_header(block, count)))
      return false;
  }
  if (count != 0) losses->on_reported(one.sid());
  totals_.unreported -= count;
  return true;
}

[[gnu::noinline]] void client_backlog::on_unsubscribed(const subscription& by, instant now) {
  if (values_ != nullptr) values_->leave(by, now);
  if (loss_ledger* const losses = held_.losses()) losses->on_unsubscribed(by.sid());
}

bool client_backlog::hold_reply(std::string_view bytes, instant now) {
  if (held_.empty()) return false;
  flow_.flushes.note_output();
  held_.add_reply(bytes);
  held_.charge_to(owner_.terms().account->record);
  const std::size_t replies = held_.reply_bytes();
  if (replies > backlog_bytes_min && !flow_.heap.may_take(2 * replies, 0))
    owner_.close_as_slow(flow_.counts.slow_consumers_no_memory,
                         close_reason::slow_consumer_pending_bytes, now);
  else
    owner_.check_pending(now);
  return true;
}

bool client_backlog::write_held(std::uint64_t output_max, instant now) {
  session_traffic written;
  const std::uint64_t end = output().end_position();
  const std::size_t entries = held_.size();
  bool has_memory = true;
  while (!held_.empty() && output().size() <= output_max) {
    const held_messages::entry& first = held_.front();
    has_memory = write_entry(first);
    if (!has_memory) break;
    written.out_msgs += first.is_reply() ? 0U : 1U;
    written.out_bytes += first.size;
    held_.pop_front();
  }
  if (output().end_position() == end) return has_memory;
  burst_.on_written(entries - held_.size(), held_.size(), now);
  held_.charge_to(owner_.terms().account->record);
  count_output(flow_.counts, *owner_.terms().account, link_class::none, written.out_msgs,
               written.out_bytes);
  owner_.on_delivered(written.out_msgs, written.out_bytes, false, now, now);
  if (flow_.memory_use.output_is_full()) flow_.replies_lack_room = true;
  return has_memory;
}

void client_backlog::write_all_held(std::uint64_t bytes_max, instant now) {
  const std::uint64_t output_max = output().size() + bytes_max;
  if (values_ != nullptr) values_->flush(bytes_max, now);
  static_cast<void>(write_held(output_max, now));
  while (!held_.empty())
    if (!drop_first_held(now)) held_.pop_front();
}

void client_backlog::refill_output(instant now) {
  if (values_ != nullptr) values_->resume();
  if (!held_.empty()) watch_burst(now);
  if (!held_.empty() && !write_held(policy_window(), now))
    owner_.follow_policy_at(now + memory_budget::retry_time);
  set_policy_marks();
}

/// Our own TCP stack reports only acknowledgements, but a short output has to be refilled as soon
/// as it is sent. A paced connection sends it a little later.
[[gnu::noinline]] void client_backlog::on_flushed(instant now) {
  const bool has_more = !held_.empty() || (values_ != nullptr && values_->is_behind());
  if (held_.rule().max_unsent == 0 || !has_more) return set_policy_marks();
  refill_output(now);
  if (owner_.transport()->sent_bytes() != 0) owner_.follow_policy_at(now + timer_wheel::tick);
}

}  // namespace wirebird::broker
