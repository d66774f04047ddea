#include "dataplane/broker/connection/subscriber.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/base/prefetch.hh"
#include "dataplane/broker/connection/back_pressure/back_pressure.hh"
#include "dataplane/broker/connection/output/traffic_counts.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/connection/slow_consumers/client_backlog.hh"
#include "dataplane/broker/connection/slow_consumers/interval_client.hh"
#include "dataplane/broker/connection/subscriber_flush.hh"
#include "dataplane/broker/limits.hh"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

namespace wirebird::broker {

close_reason close_reason_of(stream::end_reason reason) noexcept {
  switch (reason) {
    case stream::end_reason::peer_closed:
    case stream::end_reason::closed_by_us: return close_reason::client_closed;
    case stream::end_reason::timed_out:
    case stream::end_reason::out_of_memory: return close_reason::write_error;
    case stream::end_reason::tls_failed: return close_reason::tls_handshake_failure;
    case stream::end_reason::throttled: return close_reason::maximum_connections_exceeded;
    case stream::end_reason::bad_record:
    case stream::end_reason::aborted_by_us:
    case stream::end_reason::peer_dead:
    case stream::end_reason::peer_reset:
    case stream::end_reason::unreachable: break;
  }
  return close_reason::read_error;
}

subscriber::subscriber(output_context& shared, stream::connection& connection, subscriber_kind kind,
                       std::uint64_t id, instant now) noexcept
    : flow_(shared),
      connection_(&connection),
      last_input_(now),
      output_(&connection.output()),
      marks_(&shared.marks),
      kind_(kind),
      id_(id),
      remote_(connection.remote()) {}

subscriber::~subscriber() = default;

peer_timeouts subscriber::timeouts() const noexcept {
  const options& rules = flow_.rules;
  peer_timeouts own{.is_deadline_strict = rules.is_deadline_strict};
  duration interval_max = duration::max();
  if (terms_.link == link_class::route) {
    own = rules.route.timeouts;
    interval_max = route_ping_interval_max;
  } else if (terms_.link == link_class::inner) {
    interval_max = route_ping_interval_max;
  } else if (terms_.link == link_class::gateway) {
    own.write_deadline = rules.gateway_write_deadline;
    own.is_deadline_strict = rules.is_gateway_deadline_strict;
    interval_max = gateway_ping_interval_max;
  } else if (is_leaf_connection(terms_.link)) {
    own.write_deadline = rules.leaf_write_deadline;
    own.is_deadline_strict = rules.is_leaf_deadline_strict;
  }
  if (terms_.is_websocket) own.ping_interval = rules.websocket_ping_interval;
  if (own.ping_interval <= duration::zero()) own.ping_interval = rules.ping_interval;
  if (own.ping_max == 0) own.ping_max = rules.ping_max;
  if (own.write_deadline <= duration::zero()) own.write_deadline = rules.write_deadline;
  own.ping_interval = std::min(own.ping_interval, interval_max);
  return own;
}

void subscriber::on_output(instant now) {
  flow_.flushes.add(*this);
  check_pending(now);
}

void subscriber::check_pending(instant now) {
  if (has_policy()           ? dropping_->is_over_limit()
      : overflow_ != nullptr ? overflow_->is_over_limit()
                             : output_->size() > flow_.rules.max_pending && !is_engine())
    close_as_slow(flow_.counts.slow_consumers, close_reason::slow_consumer_pending_bytes, now);
}

void subscriber::charge_output() noexcept {
  memory_budget& budget = flow_.memory_use;
  release_output_charge();
  if (output_->empty() || !budget.is_divided()) return;
  charged_bytes_ = output_->pinned_bytes() + (has_policy() ? dropping_->held().shared_bytes() : 0);
  charged_to_ = terms_.account;
  budget.on_output(charged_to_, 0, charged_bytes_);
  if (terms_.account == nullptr) return;
  const std::size_t held = budget.output_bytes_of(*terms_.account);
  const std::size_t unused = budget.free_output_bytes();
  own_marks_ = marks_for(flow_.rules.max_pending, unused - std::min(unused, held));
  marks_ = &own_marks_;
  const account_state*& worst = flow_.over_share;
  if (held > unused && (worst == nullptr || held > budget.output_bytes_of(*worst)))
    worst = terms_.account;
}

void subscriber::release_output_charge() noexcept {
  flow_.memory_use.on_output(charged_to_, std::exchange(charged_bytes_, 0), 0);
  marks_ = &flow_.marks;
}

void subscriber::on_progress(instant now) {
  if (!output_->empty() && now - progress_at_ > noted_silence_min && waiting_bytes() != 0)
    overflow().on_silence_ended(now - progress_at_);
  progress_at_ = now;
  if (charged_bytes_ != 0) charge_output();
  if (has_policy()) [[unlikely]]
    dropping_->refill_output(now);
  if (overflow_ != nullptr) [[unlikely]]
    overflow_->on_progress(now);
  if (output_->empty()) list_hook<waiting_tag>::unlink();
}

void subscriber::on_delivery_failed(instant now) {
  if (!is_open()) return;
  if (output_->size() > backlog_bytes_min && !is_engine())
    close_as_slow(flow_.counts.slow_consumers_no_memory, close_reason::slow_consumer_pending_bytes,
                  now);
  else
    flow_.counts.deliveries_no_memory.add();
}

void subscriber::evict(instant now) {
  close_as_slow(flow_.counts.slow_consumers_output_limit, close_reason::slow_consumer_pending_bytes,
                now);
}

[[gnu::noinline]] void subscriber::flush(instant now) {
  begin_flush(now);
  connection_->flush(now);
  if (!is_open() || output_->empty()) return;
  if (flow_.memory_use.is_divided()) charge_output();
  if (has_policy()) [[unlikely]]
    dropping_->on_flushed(now);
  if (output_->size() > marks_->backlog) [[unlikely]]
    overflow().on_backlog(now);
  flow_.eviction.add(*this);
  if (!write_watch_.is_armed()) flow_.timers.arm(write_watch_, now + timeouts().write_deadline);
  if (output_->pieces() >= slow_consumer_eviction::long_list_pieces) [[unlikely]]
    flow_.eviction.protect_heap(*this, flow_.heap, flow_.workers, now);
}

std::uint64_t subscriber::taken_position() const noexcept {
  return output_->begin_position() + connection_->buffer_allowance();
}

void subscriber::note_full_buffer(instant now) noexcept {
  const std::uint64_t taken = taken_position();
  if (flushed_to_ <= taken && taken < output_->end_position()) progress_at_ = now;
}

back_pressure& subscriber::overflow() {
  if (overflow_ == nullptr)
    overflow_ = std::make_unique<back_pressure>(
        *this, back_pressure::collaborators{flow_.rules, flow_.counts, flow_.events, flow_.timers,
                                            flow_.stopped, *flow_.elsewhere});
  return *overflow_;
}

protocol::slow_consumer_policy subscriber::policy() const noexcept {
  return has_policy() ? dropping_->held().rule().policy
                      : protocol::slow_consumer_policy::disconnect;
}

bool subscriber::set_policy(const auth::slow_consumer_rule& rule, subscriptions& interest,
                            instant now) {
  close_outlet();
  if (rule.policy == protocol::slow_consumer_policy::disconnect) {
    empty_policy(flow_.rules.max_pending / 2, now);
    dropping_.reset();
    charge_output();
    progress_at_ = now;
    flow_.flushes.add(*this);  // which starts the write deadline
    return false;
  }
  connection_->set_unsent_max(static_cast<std::uint32_t>(rule.max_unsent));
  if (counts_ == nullptr) counts_ = std::make_unique<policy_counts>();
  if (!has_policy()) dropping_ = std::make_unique<client_backlog>(*this, counts_->totals, interest);
  if (overflow_ != nullptr) overflow_->release_publishers();
  return dropping_->set_rule(rule, now);
}

void subscriber::update_policy_statistics() noexcept {
  if (interval_client* const values = interval_of(*this)) values->update_statistics();
}

void subscriber::empty_policy(std::uint64_t bytes_max, instant now) {
  connection_->set_unsent_max(0);  // nothing can be dropped from now on
  dropping_->write_all_held(bytes_max, now);
}

void subscriber::count_dropped(const drop_totals& more, instant now) {
  counts_->dropped.messages += more.messages;
  counts_->dropped.bytes += more.bytes;
  flow_.batch.guard.call(this)->on_dropped(now);
}

bool subscriber::reports_loss() const noexcept {
  return has_policy() && dropping_->held().rule().report_loss;
}

std::size_t subscriber::pending_bytes() const noexcept {
  return output_->size() + (has_policy() ? dropping_->waiting_bytes() : 0);
}

unsigned subscriber::wait_level() const noexcept {
  return overflow_ == nullptr || !is_open() ? 1 : overflow_->wait_level();
}

std::optional<duration> subscriber::publisher_wait_setting() const noexcept {
  if (terms_.link == link_class::gateway) return flow_.rules.max_publisher_wait.value_or(0s);
  if (terms_.account == nullptr || terms_.is_control) return duration::zero();
  if (const auth::flow_rules* const user = flow_rules_of_user(); user && user->max_publisher_wait)
    return user->max_publisher_wait;
  if (const auto& account = terms_.account->defined; account && account->flow.max_publisher_wait)
    return account->flow.max_publisher_wait;
  return flow_.rules.max_publisher_wait;
}

duration subscriber::max_publisher_wait() const noexcept {
  const duration limit = publisher_wait_setting().value_or(duration::zero());
  return limit > duration::zero() ? limit : duration::max();
}

void subscriber::report_stall(const publisher_stall& stall, instant /*now*/) {
  flow_.events.on_publishers_stalled(identity(), stall);
}

std::uint64_t subscriber::shown_rate() const noexcept {
  if (is_open() && would_lag(0) && (!has_policy() || dropping_->must_hold())) return 0;
  // If the publisher sends more than any subscriber can take, a backlog does not show a slow
  // subscriber: the rate known from before counts until it lags.
  const std::uint64_t known = overflow_ != nullptr ? overflow_->known_rate() : 0;
  return known == 0 && is_prompt() ? backlog_pace::unlimited : known;
}

void subscriber::show_pace(const publisher_ref& from, instant now) {
  if (from.here == this || !is_open()) return;
  const std::uint64_t rate = shown_rate();
  if (from.here != nullptr && from.at_peer == 0)
    return from.here->on_delivered_to(id_, rate, 0, now);
  publisher_address address{from.remote, from.at_peer, from.worker};
  if (from.here != nullptr) address = {from.here->id(), from.at_peer, flow_.worker};
  if (address.connection == 0) return;
  flow_.elsewhere->show_pace(address, id_, rate, now);
  if (rate == 0) overflow().owe_pace_to(address);
}

bool subscriber::has_default_deadline() const noexcept {
  const options& rules = flow_.rules;
  duration own{};
  if (terms_.link == link_class::route)
    own = rules.route.timeouts.write_deadline;
  else if (terms_.link == link_class::gateway)
    own = rules.gateway_write_deadline;
  else if (terms_.link != link_class::none)
    own = rules.leaf_write_deadline;
  return own <= duration::zero() && !timeouts().is_deadline_strict &&
         rules.write_deadline == protocol::broker_client_options{}.write_deadline;
}

/// A proxy, or a receive buffer that has grown, takes output in steps that are seconds apart.
duration subscriber::patience() const noexcept {
  const duration usual = timeouts().write_deadline / stopped_fraction_of_deadline;
  if (overflow_ == nullptr || overflow_->longest_silence() == duration::zero() ||
      terms_.link != link_class::none || !has_default_deadline())
    return usual;
  return std::clamp(patience_factor * overflow_->longest_silence(), usual, patience_max);
}

/// A link that closes loses the messages of many clients, so with the default deadline it outlasts
/// a pause of its peer.
duration subscriber::silence_max() const noexcept {
  if (!has_default_deadline()) return timeouts().write_deadline;
  if (terms_.link == link_class::none) return stopped_fraction_of_deadline * patience();
  return link_deadline_factor * timeouts().write_deadline;
}

void subscriber::on_write_watch(instant now) {
  const bool was_stalled = flow_.stalls.was_stalled_at(write_watch_.deadline());
  if (has_policy()) {
    dropping_->refill_output(now);
    if (!dropping_->held().rule().has_write_deadline) return;
  }
  if (is_engine()) return;  // only unanswered PINGs end its link
  // Nothing waits: the next flush that leaves something arms the timer again.
  if (taken_position() >= flushed_to_) return;
  if (was_stalled) progress_at_ = now;
  instant deadline = progress_at_ + silence_max();
  if (timeouts().is_deadline_strict)
    deadline = std::min(deadline, overflow().strict_deadline(was_stalled, now));
  if (now < deadline) {
    if (!write_watch_.is_armed()) flow_.timers.arm(write_watch_, deadline);
    return;
  }
  close_as_slow(flow_.counts.slow_consumers_write_deadline,
                close_reason::slow_consumer_write_deadline, now);
}

void subscriber::close(close_reason reason, instant now) {
  if (!is_open()) return;
  close_outlet();
  if (has_policy()) empty_policy(held_bytes_at_close_max, now);
  on_closing(reason, now);
  connection_->close(now);
}

[[gnu::noinline]] void subscriber::close_as_slow(counter& count, close_reason reason, instant now) {
  if (!is_open()) return;
  close_outlet();
  count.add();
  if (terms_.account != nullptr) ++terms_.account->slow_consumers;
  if (terms_.link == link_class::route) flow_.counts.route_slow_consumers.add();
  if (terms_.link == link_class::gateway) flow_.counts.gateway_slow_consumers.add();
  if (is_leaf_connection(terms_.link)) flow_.counts.leaf_slow_consumers.add();
  slow_consumer why;
  if (reason == close_reason::slow_consumer_write_deadline)
    why.deadline = silence_max();
  else if (&count == &flow_.counts.slow_consumers)
    why.limit_bytes = flow_.rules.max_pending;
  why.chunks = output_->pieces();
  why.bytes = output_->size();
  flow_.events.on_slow_consumer(identity(), why);
  on_closing(reason, now);
  dequeue();
  connection_->abort(now);
}

void subscriber::stop_output() {
  phase_ = phase::closing;
  pacing_ = nullptr;
  dropping_.reset();
  release_output_charge();
  write_watch_.disarm();
  list_hook<waiting_tag>::unlink();
  if (overflow_ != nullptr) overflow_->stop();
}

void subscriber::use_connection(stream::connection& next) noexcept {
  close_outlet();
  connection_ = &next;
  output_ = &next.output();
  flushed_to_ = output_->end_position();
}

void subscriber::forget_connection() noexcept {
  phase_ = phase::ended;
  connection_ = nullptr;
  output_ = nullptr;
  dequeue();
}

void subscriber::trace(std::string_view direction, std::string_view text) const {
  if (terms_.is_control) return;
  std::string line(direction);
  line.append(" ").append(text.substr(0, trace_bytes_max));
  flow_.events.on_trace(identity(), line);
}

void subscriber::commit_outlet() {
  const open_batch& batch = flow_.batch;
  output_->commit(static_cast<std::uint32_t>(outlet_.at - outlet_.begin));
  const std::size_t messages = outlet_.tally >> 32U;
  const std::size_t bytes = outlet_.tally & UINT32_MAX;
  outlet_ = {};
  count_output(flow_.counts, *batch.from.account, terms_.link, messages, bytes, terms_.is_control);
  on_delivered(messages, bytes, batch.is_bulk, batch.received, batch.now);
}

// Both compilers support offsetof in any class without a virtual base.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Winvalid-offsetof"

void subscriber::prefetch_state() const noexcept {
  constexpr std::size_t hot_bytes = offsetof(subscriber, own_marks_);
  static_assert(hot_bytes <= 7 * prefetch_stride, "put rarely used members last");
  prefetch_bytes<hot_bytes>(this);
  asm volatile("");  // GCC would drop direct calls of a function that only prefetches
}

#pragma GCC diagnostic pop

}  // namespace wirebird::broker
