#include "dataplane/broker/route/send_window.hh"

#include "dataplane/base/check.hh"
#include "dataplane/base/flow_limits.hh"

#include <algorithm>

namespace wirebird::broker {

send_window::send_window() noexcept : bytes_(2 * route_window_bytes_min) {}

bool send_window::may_sync() const noexcept {
  return open_.size() < open_syncs_max;
}

bool send_window::needs_sync(std::uint64_t end) const noexcept {
  const bool is_probe_due = phase_ == phase::closed || phase_ == phase::empty;
  return (end - synced_ >= std::max(bytes_ / 4, route_window_bytes_min / 2) || is_probe_due) &&
         may_sync();
}

void send_window::on_sync(std::uint64_t end, instant now) {
  WIREBIRD_ASSERT(may_sync());
  WIREBIRD_ASSERT(credited_ <= synced_ && synced_ <= end);
  open_.push_back({end, end - credited_, now, phase_});
  if (phase_ == phase::closed) phase_ = phase::draining;
  if (phase_ == phase::empty) phase_ = phase::open;
  synced_ = end;
}

bool send_window::on_ack(std::uint64_t position, instant now) noexcept {
  WIREBIRD_ASSERT(bytes_ >= route_window_bytes_min && bytes_ <= route_window_bytes_max);
  if (open_.empty() || open_.front().position != position) return false;
  const open_sync answered = open_.front();
  open_.pop_front();
  credited_ = position;
  credited_at_ = now;

  const duration taken = std::max<duration>(now - answered.sent_at, 1us);
  if (answered.sent_in == phase::closed) phase_ = phase::empty;
  // Publishers that do not wait for the window may have kept the path from draining.
  const bool was_empty = answered.sent_in == phase::empty && answered.under_way <= 2 * bytes_;
  if (was_empty || round_trip_ == duration::zero() || taken <= round_trip_) {
    round_trip_ = taken;
    measured_at_ = now;
  } else if (now - measured_at_ > shortest_round_trip_age_max) {
    measured_at_ = now;
    phase_ = phase::closed;
  }
  if (answered.under_way < bytes_ - bytes_ / 4) return true;
  rate_ = 1 + answered.under_way * std::micro::den / static_cast<std::uint64_t>(taken / 1us);
  if (position > resized_at_) {
    const double factor = std::chrono::duration<double>(2 * round_trip_ + route_queue_time) / taken;
    const auto wanted =
        static_cast<std::uint64_t>(static_cast<double>(answered.under_way) * factor);
    bytes_ = std::clamp(wanted, std::max(bytes_ - bytes_ / 4, route_window_bytes_min),
                        std::min(2 * bytes_, route_window_bytes_max));
    resized_at_ = synced_;
  }
  return true;
}

duration send_window::ack_timeout() const noexcept {
  return std::min(ack_timeout_min + 4 * round_trip_, ack_timeout_max);
}

duration send_window::silence(instant now) const noexcept {
  return open_.empty() ? duration::zero() : now - std::max(open_.front().sent_at, credited_at_);
}

bool send_window::is_late(instant now) const noexcept {
  return !open_.empty() && now - open_.front().sent_at > ack_timeout();
}

duration send_window::time_left(instant now) const noexcept {
  // A slow line needs time for the bytes in front of the SYNC.
  const std::uint64_t bytes = open_.empty() ? 0 : open_.front().position - credited_;
  const std::chrono::milliseconds transfer(rate_ == 0 ? 0 : 2 * bytes * std::milli::den / rate_);
  return ack_timeout() + std::min<duration>(transfer, 2 * ack_timeout_max) - silence(now);
}

}  // namespace wirebird::broker
