#include "dataplane/broker/route/outbound_pacing.hh"

#include "dataplane/broker/flow/backlog_pace.hh"
#include "dataplane/broker/flow/publisher.hh"
#include "dataplane/broker/flow/routed_ids.hh"
#include "dataplane/broker/route/flow_output.hh"

#include <utility>

namespace wirebird::broker {
namespace {

/// The name of a publisher is its connection id, followed by the number of its worker.
constexpr unsigned name_worker_bits = 6;
constexpr std::size_t sender_slots = 509;
/// A publisher with no more than this under way does not wait for the window.
constexpr std::uint64_t sparse_sender_bytes_max = 4096;
/// The number of the peer's subscribers that publishers can wait for at the same time.
constexpr std::size_t awaited_subscribers_max = 1024;

publisher_address address_named(std::uint64_t name) noexcept {
  return {name >> name_worker_bits, 0, static_cast<unsigned>(name % (1U << name_worker_bits))};
}

}  // namespace

std::uint64_t outbound_pacing::name_of(const publisher_ref& from) const noexcept {
  const std::uint64_t id = from.here != nullptr ? from.here->id() : from.remote;
  if (from.link != nullptr || id == 0 || id >> connection_id_bits != 0) return 0;
  return id << name_worker_bits | (from.here != nullptr ? worker_ : from.worker);
}

outbound_pacing::sender& outbound_pacing::slot_of(std::uint64_t name) {
  if (senders_.empty()) senders_.resize(sender_slots);
  return senders_[(name >> name_worker_bits) % sender_slots];
}

duration outbound_pacing::stopped_after() const noexcept {
  return std::max(link_.timeouts().write_deadline, link_.flow().rules.write_deadline) /
         stopped_fraction_of_deadline;
}

void outbound_pacing::before_messages(const publisher_ref& from) {
  const std::uint64_t name = name_of(from);
  const std::uint64_t flags = (from.is_watched ? protocol::flow_wants_pace : 0) |
                              (from.does_not_wait ? protocol::flow_does_not_wait : 0);
  if (name == named_ && (flags == flags_ || name == 0)) return;
  const protocol::flow_line line({protocol::flow_word::from, {name, flags}});
  if (!link_.output().append_copy(as_bytes(line.text()))) return;
  named_ = name;
  flags_ = flags;
}

void outbound_pacing::after_messages(const publisher_ref& from, instant now) {
  const std::uint64_t end = link_.output().end_position();
  const std::uint64_t bytes = end - counted_to_;
  if (window_.needs_sync(end)) send_sync(now);
  counted_to_ = link_.output().end_position();
  if (named_ == 0 || bytes == 0) return;

  sender& own = slot_of(named_);
  if (own.name != named_ || own.position <= window_.credited()) own = {named_, now, 0, end};
  own.sent_at = now;
  own.bytes += bytes;
  if (window_.is_full(end) && own.bytes > sparse_sender_bytes_max &&
      !link_.flow().rules.no_fast_producer_stall)
    wait_for_window(from, bytes > sparse_sender_bytes_max, now);
}

void outbound_pacing::wait_for_window(const publisher_ref& from, bool is_bulk, instant now) {
  laggard full{route_window_id(route_, link_.id()), 0, backlog_pace::unlimited,
               window_.time_left(now), wait_cause::window};
  if (full.wait_max <= duration::zero()) {
    // The peer is slow or has stopped, so it gets no more consideration than a subscriber.
    full.cause = wait_cause::overdue_window;
    full.rate = 1;
    full.wait_max = std::min(window_.credited_at() + stopped_after() - now,
                             from.is_watched ? shared_wait_max : first_wait_max);
    if (!is_bulk || from.does_not_wait || full.wait_max <= duration::zero()) return;
  }
  ++window_waits_;
  link_.flow().counts.route_window_waits.add();
  window_workers_ |= stop(named_, full, now);
}

void outbound_pacing::send_sync(instant now) {
  const std::uint64_t end = link_.output().end_position();
  if (window_.may_sync() && try_send(link_, {protocol::flow_word::sync, {end}}))
    window_.on_sync(end, now);
}

bool outbound_pacing::on_ack(std::uint64_t position, instant now) {
  if (!window_.on_ack(position, now)) return false;
  const std::uint64_t end = link_.output().end_position();
  if (window_.needs_sync(end)) send_sync(now);
  if (!window_.is_full(end)) release_window();
  return true;
}

duration outbound_pacing::wait_allowed(std::uint64_t name, instant now) {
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
  const std::uint64_t id = routed_subscriber_id(route_, subscriber_at_peer);
  waiting_workers_[id] |= stop(name, {id, rate, offered, length}, now);
}

void outbound_pacing::on_go(std::uint64_t subscriber_at_peer) {
  if (const auto found = waiting_workers_.extract(routed_subscriber_id(route_, subscriber_at_peer)))
    release(found.key(), found.mapped());
}

void outbound_pacing::on_pace(const protocol::flow_op& op, instant now) {
  if (wait_allowed(op.numbers[0], now) <= duration::zero()) return;
  link_.flow().elsewhere->show_pace(address_named(op.numbers[0]),
                                    routed_subscriber_id(route_, op.numbers[1]), op.numbers[2],
                                    now);
}

std::uint64_t outbound_pacing::stop(std::uint64_t name, const laggard& behind, instant now) {
  const publisher_address address = address_named(name);
  link_.flow().elsewhere->stop_publisher(address, behind, now);
  return std::uint64_t{1} << address.worker;
}

void outbound_pacing::release(std::uint64_t id, std::uint64_t workers) {
  link_.flow().stopped.on_caught_up(id);
  link_.flow().elsewhere->release_publishers(workers, id);
}

void outbound_pacing::release_window() {
  if (window_workers_ != 0)
    release(route_window_id(route_, link_.id()), std::exchange(window_workers_, 0));
}

void outbound_pacing::release_subscribers() {
  for (const auto& [id, workers] : std::exchange(waiting_workers_, {})) release(id, workers);
}

}  // namespace wirebird::broker
