#include "dataplane/broker/link_pacing/outbound_pacing.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/connection/back_pressure/back_pressure.hh"
#include "dataplane/broker/connection/back_pressure/peer_allowance.hh"
#include "dataplane/broker/connection/back_pressure/wait_ids.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/link_pacing/flow_output.hh"
#include "dataplane/broker/link_pacing/leaf_mask.hh"

#include <algorithm>
#include <iterator>
#include <utility>

namespace wirebird::broker {
namespace {

/// The name of a publisher is its connection id, followed by the number of its worker.
constexpr unsigned name_worker_bits = 6;
constexpr std::size_t sender_slots = 509;
/// The slots of all sources together. A full table is emptied, which only delays waits.
constexpr std::size_t source_slots_max = 8 * sender_slots;
/// The number of the peer's subscribers that publishers can wait for at the same time.
constexpr std::size_t awaited_subscribers_max = 1024;
/// The debt for a name and for its withdrawal. Names that were needed leave no more than that.
constexpr std::int64_t names_debt_bytes_max = 64 * names_fraction;

std::uint64_t source_slot(std::uint64_t name) noexcept {
  return name >> name_source_shift << name_source_shift | name % sender_slots;
}

bool has_thin_rate(const send_window& window) noexcept {
  constexpr std::uint64_t thin_bytes_per_second = 5'000'000;
  return window.allowance() != 0 && window.rate() != 0 && window.rate() < thin_bytes_per_second;
}

/// The sender buffers a burst for a thin line whatever the allowance, until the link lags. On such
/// a line, a wait for that buffer would outlast the 10 s that libraries allow for a flush. A peer
/// that is only busy for a moment does not count.
bool is_thin_line(const send_window& window, duration full_for) noexcept {
  return full_for >= pace_period && has_thin_rate(window);
}

/// Takes what a light sender may have sent meanwhile off a sender's bucket.
void drain_bucket(std::uint64_t& bytes, instant& drained_at, instant now) noexcept {
  const auto elapsed = std::chrono::floor<std::chrono::milliseconds>(now - drained_at);
  const std::uint64_t drained =
      static_cast<std::uint64_t>(elapsed.count()) * light_sender_bytes_per_ms;
  drained_at += elapsed;
  // The cap lets a heavy sender count as light again once one burst has drained.
  bytes = std::min(bytes - std::min(bytes, drained), 2 * light_burst_bytes);
}

}  // namespace

void outbound_pacing::set_allowance(std::uint64_t bytes) noexcept {
  window_.set_allowance(bytes);
  allowance_ = window_.allowance();
}

void outbound_pacing::set_route_allowance(std::uint64_t bytes) {
  // The ids of the present waits contain the earlier allowance.
  release_window();
  release_subscribers();
  allowance_ = std::min(bytes, route_window_bytes_max);
  // A window that follows the path is rarely full of messages for one subscriber.
  window_.set_bytes_max(2 * allowance_);
}

std::uint64_t outbound_pacing::name_of(const publisher_ref& from) const noexcept {
  const std::uint64_t id = from.here != nullptr ? from.here->id() : from.remote;
  if (from.at_peer != 0) [[unlikely]]
    return id == 0 ? 0
                   : relayed_name_bit |
                         name_within(mixed_id(publisher_source(from)), mixed_id(from.at_peer));
  if (from.link != nullptr || id == 0 || id >> connection_id_bits != 0) return 0;
  return id << name_worker_bits | (from.here != nullptr ? worker_ : from.worker);
}

bool outbound_pacing::has_source(std::uint64_t name) const noexcept {
  return mask_ != nullptr || (name & relayed_name_bit) != 0;
}

outbound_pacing::sender& outbound_pacing::slot_of(std::uint64_t name) {
  if (has_source(name)) [[unlikely]] {
    const std::uint64_t slot = source_slot(name);
    if (senders_by_source_.size() >= source_slots_max && !senders_by_source_.contains(slot))
      senders_by_source_.clear();
    return senders_by_source_[slot];
  }
  if (senders_.empty()) senders_.resize(sender_slots);
  return senders_[(name >> name_worker_bits) % sender_slots];
}

duration outbound_pacing::stopped_after() const noexcept {
  return std::max(link_.timeouts().write_deadline, link_.flow().rules.write_deadline) /
         stopped_fraction_of_deadline;
}

/// A FROM line at each change would double the traffic of a site with many sensors. The messages of
/// a heavy publisher pay for its name, and a sample of light ones lets the peer ask for a wait.
bool outbound_pacing::affords_name(const publisher_ref& from) const noexcept {
  return window_.allowance() == 0 || names_credit_ >= 0 || from.is_watched() ||
         link_.flow().tasks.now() < names_all_until_;
}

void outbound_pacing::before_messages(const publisher_ref& from) {
  std::uint64_t name = affords_name(from) ? name_of(from) : 0;
  if (mask_ != nullptr && name != 0) [[unlikely]]
    name = mask_->publisher_name(name);
  const std::uint64_t flags =
      from.pace_flags | (from.does_not_wait ? protocol::flow_does_not_wait : 0);
  if (name == named_ && (flags == flags_ || name == 0)) return;
  const protocol::flow_line line({protocol::flow_word::from, {name, flags}});
  if (!link_.output().append_copy(as_bytes(line.text()))) return;
  named_ = name;
  flags_ = flags;
  names_credit_ =
      std::max(names_credit_ - std::ssize(line.text()) * names_fraction, -names_debt_bytes_max);
}

void outbound_pacing::after_messages(const publisher_ref& from, instant now) {
  const std::uint64_t end = link_.output().end_position();
  const std::uint64_t bytes = end - counted_to_;
  if (window_.needs_sync(end)) send_sync(now);
  counted_to_ = link_.output().end_position();
  names_credit_ = std::min(names_credit_ + static_cast<std::int64_t>(bytes),
                           names_credit_bytes_max * names_fraction);
  if (named_ == 0 || bytes == 0) return;

  sender& own = slot_of(named_);
  if (own.name != named_) {
    own = {named_, {from.remote, from.at_peer, from.worker}, now, 0, now};
    if (from.here != nullptr) own.address = {from.here->id(), from.at_peer, worker_};
  }
  own.sent_at = now;
  if (now < names_all_until_ && own.bytes <= light_burst_bytes) spared_bytes_ += bytes;
  own.bytes += bytes;
  own.is_watched = from.is_watched();
  if (window_.is_full(end)) on_full_window(from, bytes, now);
}

bool outbound_pacing::is_leaf() const noexcept {
  return is_leaf_connection(link_.terms().link);
}

bool outbound_pacing::is_edge() const noexcept {
  return link_.terms().link != link_class::route;
}

bool outbound_pacing::has_plain_window() const noexcept {
  return is_leaf() || window_.allowance() != 0;
}

std::uint64_t outbound_pacing::under_way() const noexcept {
  return std::as_const(link_).output().end_position() - window_.credited();
}

/// The buffer ends before the link lags, before the peer's allowance for messages under way, and
/// before a PONG, a request or an answer behind it would come too late.
std::uint64_t outbound_pacing::buffer_bytes(instant now) const noexcept {
  const peer_timeouts timeouts = link_.timeouts();
  // The rate is an estimate, so each limit keeps a margin.
  duration time = timeouts.ping_interval / 3 * 2;
  if (timeouts.is_deadline_strict) time = std::min(time, timeouts.write_deadline / 2);
  if (requests_ != nullptr && requests_->has_any(now))
    time = std::min(time, buffer_time_beside_requests);
  const std::uint64_t lag = link_.flow().marks.lag;
  return std::min({lag - lag / 4, route_in_flight_bytes_max,
                   window_.rate() / std::milli::den * static_cast<std::uint64_t>(time / 1ms)});
}

bool outbound_pacing::is_congested(instant now) const noexcept {
  // A window that is full again so soon has been congested all the while.
  return window_workers_ != 0 || now - full_at_ <= pace_period_min / 2;
}

bool outbound_pacing::has_delayed_acks(instant now) const noexcept {
  return window_.is_late(now) && now - peer_busy_at_ <= pace_period &&
         std::as_const(link_).output().size() < window_.bytes();
}

void outbound_pacing::on_full_window(const publisher_ref& from, std::uint64_t bytes, instant now) {
  const std::uint64_t full_bytes = window_.allowance() != 0 ? window_.allowance() : window_.bytes();
  if (!is_congested(now) && under_way() - bytes < full_bytes) congested_since_ = now;
  full_at_ = now;
  names_all_until_ = std::max(names_all_until_, now + stall_gap_max);
  // A publisher behind another link is too far away for a window of two round trips. It waits when
  // this link lags.
  const bool is_too_far = from.at_peer != 0 && window_.allowance() == 0;
  if (is_thin_line(window_, now - congested_since_)) return;
  if (is_too_far || link_.flow().rules.no_fast_producer_stall || has_delayed_acks(now)) return;
  const std::uint64_t burst = std::max(window_burst_bytes, under_way() / window_burst_fraction);
  const std::uint64_t reserve = std::max(link_.flow().marks.backlog, route_window_bytes_min);
  if (light_.admits(named_, bytes, {window_.credited(), burst, reserve})) return;

  laggard full{with_allowance(route_window_id(peer_, link_.id()), allowance_), window_.rate(),
               backlog_pace::unlimited, window_.time_left(now), wait_cause::window};
  if (full.wait_max <= duration::zero()) {
    // Small messages continue, unless their sum would overrun a small peer that has only paused.
    sender& own = slot_of(named_);
    drain_bucket(own.bytes, own.drained_at, now);
    const bool overruns =
        allowance_ != 0 && under_way() > 2 * allowance_ && own.bytes > 2 * window_burst_bytes;
    if ((bytes <= window_burst_bytes && !overruns) || from.does_not_wait) return;
    full.cause = wait_cause::overdue_window;
    full.rate = 1;
    full.wait_max = std::min(stopped_after() - window_.silence(now), shared_wait_max);
  } else if (has_plain_window() || now - congested_since_ >= pace_period_min) {
    if (has_plain_window() || under_way() < buffer_bytes(now)) {
      full.cause = wait_cause::slow_window;
    } else {
      is_buffer_full_ = true;
      // Several ACKs pass before a full buffer has room. Each wait that expired meanwhile would let
      // a publisher on another worker add a whole lane, which is more than a slow line has taken.
      full.wait_max = std::max(full.wait_max, shared_wait_max);
    }
  }
  if (full.cause != wait_cause::window && !from.is_watched())
    full.wait_max = std::min(full.wait_max, first_wait_max);
  if (has_plain_window()) full.wait_max = link_.overflow().stall().allow(full.wait_max, from, now);
  if (full.wait_max <= duration::zero()) return;
  ++window_waits_;
  link_.flow().counts.route_window_waits.add();
  window_workers_ |= stop(named_, full, now);
  if (has_plain_window() &&
      (from.here == nullptr || from.here->is_paused_for(pause_reason::subscriber)))
    link_.overflow().stall().on_wait(publisher_wait_meter::cause::window, full.wait_max, now);
}

void outbound_pacing::send_sync(instant now) {
  const std::uint64_t end = link_.output().end_position();
  if (window_.may_sync() && try_send(link_, {protocol::flow_word::sync, {end}}))
    window_.on_sync(end, now);
}

bool outbound_pacing::on_ack(std::uint64_t position, instant now) {
  const bool had_thin_rate = has_thin_rate(window_);
  if (!window_.on_ack(position, now)) return false;
  // The first ACKs after a pause of the peer show such a rate too, so it has to last.
  if (!had_thin_rate && has_thin_rate(window_)) congested_since_ = now;
  const std::uint64_t end = link_.output().end_position();
  if (window_.needs_sync(end)) send_sync(now);
  if (window_workers_ == 0) return true;
  full_at_ = now;
  if (!window_.is_full(end) || (is_buffer_full_ && under_way() < buffer_bytes(now)) ||
      is_thin_line(window_, now - congested_since_))
    release_window();
  return true;
}

void outbound_pacing::on_peer_sync(std::uint64_t position, instant now) {
  if (position - std::exchange(peer_position_, position) >= window_burst_bytes) peer_busy_at_ = now;
  if (window_workers_ != 0 && has_delayed_acks(now)) release_window();
}

bool outbound_pacing::check_leaf_wait(sender& of, laggard& behind, instant now) {
  drain_bucket(of.bytes, of.drained_at, now);
  // The bursts of hundreds of light senders would overrun the peer's subscriber.
  const bool are_many =
      spared_bytes_ > (window_.allowance() != 0 ? window_.allowance() / 4 : gate_bytes_min);
  if (of.bytes <= (are_many ? window_burst_bytes : light_burst_bytes)) return false;

  if (!link_.overflow().stall().is_stalling()) leaf_pace_ = {};
  leaf_pace_.on_backlog(window_.credited(), counted_to_, now);
  leaf_pace_.on_progress(window_.credited(), now);
  const std::uint64_t measured = leaf_pace_.rate(window_.credited(), now);
  // Paced publishers determine the measured rate, so it could never rise without a margin.
  behind.rate = behind.rate == 0 ? measured : std::min(behind.rate, measured + measured / 4);
  behind.offered = backlog_pace::unlimited;
  if (of.is_watched) return true;
  behind.wait_max = std::min(behind.wait_max, first_wait_max);
  // Otherwise repeated requests could chain short waits without a message that shows the others.
  of.sent_at = now - stopped_after();
  return true;
}

duration outbound_pacing::wait_allowed(std::uint64_t name, instant now) {
  if (has_source(name) && !senders_by_source_.contains(source_slot(name))) return duration::zero();
  const sender& known = slot_of(name);
  return name != 0 && known.name == name ? known.sent_at + stopped_after() - now : duration::zero();
}

void outbound_pacing::on_wait(const protocol::flow_op& op, instant now) {
  const auto [name, subscriber_at_peer, rate, offered, nanoseconds] = op.numbers;
  const duration allowed = wait_allowed(name, now);
  if (allowed <= duration::zero()) return;
  ++waits_received_;
  link_.flow().counts.route_waits_received.add();
  if (waiting_workers_.size() >= awaited_subscribers_max) release_subscribers();
  const duration length(std::min(nanoseconds, static_cast<std::uint64_t>(allowed.count())));
  laggard behind{with_allowance(routed_subscriber_id(peer_, subscriber_at_peer), allowance_), rate,
                 offered, length};
  if (is_edge()) {
    if (link_.flow().rules.no_fast_producer_stall) return;
    if (now >= names_all_until_) spared_bytes_ = 0;
    names_all_until_ = now + stopped_after() + stall_gap_max;
    if (is_leaf() && !check_leaf_wait(slot_of(name), behind, now)) return;
    publisher_wait_meter& stall = link_.overflow().stall();
    behind.wait_max = stall.allow(behind.wait_max, now);
    if (behind.wait_max <= duration::zero()) return;
    stall.on_wait(publisher_wait_meter::cause::peer, behind.wait_max, now);
  }
  waiting_workers_[behind.subscriber] |= stop(name, behind, now);
}

void outbound_pacing::on_go(std::uint64_t subscriber_at_peer) {
  if (const auto found = waiting_workers_.extract(
          with_allowance(routed_subscriber_id(peer_, subscriber_at_peer), allowance_)))
    release(found.key(), found.mapped());
  if (is_edge() && waiting_workers_.empty())
    link_.overflow().stall().on_released(publisher_wait_meter::cause::peer);
}

void outbound_pacing::on_pace(const protocol::flow_op& op, instant now) {
  if (wait_allowed(op.numbers[0], now) <= duration::zero()) return;
  // The subscriber gets no more than the link carries. The margin keeps publishers from filling the
  // buffer of one link for the sake of another that is about as slow.
  std::uint64_t rate = op.numbers[2];
  if (is_congested(now) && window_.rate() != 0) rate = std::min(rate, 1 + window_.rate() / 2);
  // An allowance may be larger than the backlog at which the link itself makes publishers wait.
  if (window_.allowance() != 0 && !link_.is_prompt()) rate = 0;
  const publisher_address address = slot_of(op.numbers[0]).address;
  link_.flow().elsewhere->show_pace(
      address, with_allowance(routed_subscriber_id(peer_, op.numbers[1]), allowance_), rate, now);
}

std::uint64_t outbound_pacing::stop(std::uint64_t name, const laggard& behind, instant now) {
  const publisher_address address = slot_of(name).address;
  link_.flow().elsewhere->stop_publisher(address, behind, now);
  return std::uint64_t{1} << address.worker;
}

void outbound_pacing::release(std::uint64_t id, std::uint64_t workers) {
  link_.flow().stopped.on_caught_up(id);
  link_.flow().elsewhere->release_publishers(workers, id);
}

void outbound_pacing::release_window() {
  if (window_workers_ == 0) return;
  is_buffer_full_ = false;
  if (has_plain_window()) link_.overflow().stall().on_released(publisher_wait_meter::cause::window);
  release(with_allowance(route_window_id(peer_, link_.id()), allowance_),
          std::exchange(window_workers_, 0));
}

void outbound_pacing::release_subscribers() {
  for (const auto& [id, workers] : std::exchange(waiting_workers_, {})) release(id, workers);
}

}  // namespace wirebird::broker
