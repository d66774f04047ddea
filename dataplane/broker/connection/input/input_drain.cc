// How a publisher ends without losing the input that has arrived.
#include "dataplane/broker/connection/input/input_drain.hh"

#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/limits.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {
namespace {

/// Covers the input that decoders hold, which stream::pending_input only estimates.
constexpr std::uint64_t drain_slack_bytes = 256 * 1024;
/// So little input cannot overrun a subscriber, so a planned close passes it on without waiting.
constexpr std::size_t small_drain_bytes_max = 256 * 1024;
/// A drain is checked less often as it gets older, so that thousands of them cost little.
constexpr duration drain_check_interval_max = 1s;

/// The statistics of an MQTT message include a header that its packet does not have.
constexpr std::uint64_t mqtt_growth_max = 6;

}  // namespace

input_drain::input_drain(publisher& owner, std::uint64_t pending_bytes, instant now) noexcept
    : owner_(owner),
      requested_at_(now),
      goal_(owner.published_bytes() + drain_slack_bytes +
            pending_bytes * (owner.terms().is_mqtt ? mqtt_growth_max : 1)) {
  ++owner_.flow().input_drains;
}

input_drain::~input_drain() {
  --owner_.flow().input_drains;
}

void input_drain::add(const request& next, instant now) noexcept {
  requested_at_ = now;
  expires_at_ = std::min(expires_at_, now + next.limit);
  waits_until_ = std::min(waits_until_, now + next.wait_limit);
  if (!will_close_) reason_ = next.reason;
  will_close_ = will_close_ || !next.stays_open;
  if (!is_armed() || deadline() > now) owner_.flow().timers.arm(*this, now);
}

bool input_drain::is_finished() const noexcept {
  return !owner_.has_unprocessed_input() ||
         (owner_.published_bytes() >= goal_ && !owner_.has_peer_ended());
}

// Each call to the owner that ends this function may destroy this object.
void input_drain::on_timer(instant now) {
  if (is_finished()) return will_close_ ? owner_.close(reason_, now) : owner_.end_drain();
  if (now >= expires_at_) {
    owner_.flow().counts.input_timeouts.add();
    return owner_.close_with(
        {}, "Input is discarded: it was not processed in time before the close", reason_, now);
  }
  // A long drain is checked less often, which prolongs it by about an eighth at most.
  const duration interval =
      std::clamp((now - requested_at_) / 8, timer_wheel::tick, drain_check_interval_max);
  owner_.flow().timers.arm(*this, std::min(now + interval, expires_at_));
  if (!may_wait(now)) owner_.stop_waiting(now);
}

void publisher::drain(const input_drain::request& request, instant now) {
  if (drain_ == nullptr)
    drain_ = std::make_unique<input_drain>(*this, connection_->pending().bytes, now);
  drain_->add(request, now);
}

bool publisher::has_peer_ended() const noexcept {
  return peer_ended_ || is_peer_gone_ || (is_open() && connection_->pending().has_end);
}

bool publisher::has_unprocessed_input() const noexcept {
  return is_open() && (is_busy() || connection_->pending().bytes > 0);
}

bool publisher::on_peer_gone(instant now) {
  if (!has_unprocessed_input()) return false;
  if (std::exchange(is_peer_gone_, true)) return true;
  const duration limit =
      kind() == subscriber_kind::client ? ended_client_time_max : ended_link_time_max;
  drain({close_reason::read_error, limit, limit / 2}, now);
  withdraw();
  return true;
}

void publisher::close_at_end_of_stream(instant now) {
  if (!is_open() || !is_busy()) return close(close_reason::client_closed, now);
  drain({close_reason::client_closed, ended_client_time_max}, now);
}

/// A peer that is still connected learns of the close, so its backlog must not cost a subscriber.
duration publisher::wait_limit_within(duration limit) const noexcept {
  if (connection_->pending().bytes <= small_drain_bytes_max) return {};
  return has_peer_ended() ? limit / 2 : limit;
}

void publisher::close_after_input(close_reason reason, duration limit, instant now) {
  if (!has_unprocessed_input()) return close(reason, now);
  drain({reason, limit, wait_limit_within(limit)}, now);
}

void publisher::finish_input(instant now) {
  if (!has_unprocessed_input()) return;
  const duration limit = has_peer_ended() ? last_input_time_max : live_input_time_max;
  drain({.reason = close_reason::server_shutdown,
         .limit = limit,
         .wait_limit = wait_limit_within(limit),
         .stays_open = true},
        now);
}

}  // namespace wirebird::broker
