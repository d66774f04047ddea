#include "client/route_barrier.hh"

#include "client/subscriptions.hh"

#include <algorithm>

namespace wirebird::client {

namespace {

constexpr std::uint64_t marker_subscription = UINT64_MAX;
constexpr clock::duration marker_timeout = std::chrono::seconds(3);
constexpr clock::duration marker_interval_min = std::chrono::milliseconds(20);
constexpr clock::duration barrier_pause_max = std::chrono::milliseconds(250);
constexpr int pause_factor_without_markers = 4;

}  // namespace

std::uint64_t route_barrier::open(const connection& from, connection& to) {
  if (from.info().cluster.empty() || from.info().cluster != to.info().cluster) disable();
  const std::uint64_t before = to.ping();
  if (!uses_markers_) return before;
  is_subscribed_ = true;
  std::string line;
  protocol::append_subscribe(line, prefix_ + '*', "", marker_subscription);
  to.io().write(line);
  subscribe_ping_ = to.ping();
  return subscribe_ping_;
}

void route_barrier::close(connection& to) {
  if (std::exchange(is_subscribed_, false)) to.io().write(unsubscribe_line(marker_subscription));
}

std::uint64_t route_barrier::begin(connection& from, clock::duration pause) {
  ping_ = from.ping();
  marker_ = prefix_ + std::to_string(ping_);
  has_arrived_ = is_pausing_ = false;
  pause_ = pause;
  start_ = deadline_ = clock::now();
  return ping_;
}

bool route_barrier::poll(connection& from, clock::time_point now) {
  if (is_pausing_) return now >= deadline_;
  const clock::duration elapsed = now - start_;
  if (!has_arrived_ && elapsed >= marker_timeout) disable();
  if (has_arrived_) {
    // The other routes are probably as slow as this one.
    is_pausing_ = true;
    deadline_ = now + std::max(pause_, std::min(elapsed, barrier_pause_max));
  } else if (!uses_markers_) {
    is_pausing_ = from.is_answered(ping_);
    deadline_ = now + (is_pausing_ ? pause_ * pause_factor_without_markers : forever);
  } else if (now >= deadline_) {
    // The server drops markers until it has heard of the subscription.
    from.io().write(protocol::message_view{marker_, {}, {}, {}});
    from.io().send();
    deadline_ = now + std::clamp(elapsed, marker_interval_min, barrier_pause_max);
  }
  return false;
}

bool route_barrier::take_from(const connection& to) {
  // The error about too many subscriptions names none.
  const bool is_refused = to.last().kind == protocol::event::err &&
                          !to.is_answered(subscribe_ping_) && to.is_answered(subscribe_ping_ - 1);
  if (is_refused) disable();
  return is_refused || take(to.last());
}

bool route_barrier::take(const operation& received) {
  if (received.kind == protocol::event::err) {
    const bool is_own = received.text.find(prefix_) != std::string_view::npos;
    if (is_own) disable();
    return is_own;
  }
  if (received.subscription == marker_subscription && received.message.subject == marker_)
    has_arrived_ = true;
  return received.message.subject.starts_with(prefix_);
}

}  // namespace wirebird::client
