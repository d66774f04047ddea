#include "dataplane/broker/link_pacing/send_window.hh"

#include "dataplane/base/check.hh"
#include "dataplane/base/flow_limits.hh"

#include <algorithm>

namespace wirebird::broker {

// The path is unknown at first, so the window starts small, with room to shrink.
send_window::send_window() noexcept
    : bytes_(2 * route_window_bytes_min), bytes_max_(route_window_bytes_max) {}

void send_window::set_allowance(std::uint64_t bytes) noexcept {
  allowance_ = bytes == 0 ? 0 : std::max(bytes, route_window_bytes_min);
}

void send_window::set_bytes_max(std::uint64_t bytes) noexcept {
  bytes_max_ = std::clamp(bytes, route_window_bytes_min, route_window_bytes_max);
  bytes_ = std::min(bytes_, bytes_max_);
}

bool send_window::may_sync() const noexcept {
  return open_.size() < open_syncs_max;
}

bool send_window::needs_sync(std::uint64_t end) const noexcept {
  const bool is_probe_due = phase_ == phase::closed || phase_ == phase::empty;
  // Four SYNCs for each window return credit before the sender runs out of it. The lower bound
  // limits their overhead in a small window.
  const std::uint64_t bytes = allowance_ == 0 ? bytes_ : std::min(bytes_, allowance_);
  return (end - synced_ >= std::max(bytes / 4, route_window_bytes_min / 2) || is_probe_due) &&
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

  // The sample is a divisor below, and both events may have the time of the same iteration.
  const duration taken = std::max<duration>(now - answered.sent_at, 1us);
  if (answered.sent_in == phase::closed) phase_ = phase::empty;
  // Publishers that do not wait for the window may have kept the path from draining.
  const bool was_empty = answered.sent_in == phase::empty && answered.under_way <= 2 * bytes_;
  // Queues only lengthen a sample, so the minimum estimates the empty path, as in BBR. Only a
  // sample of the empty path may raise it.
  if (was_empty || round_trip_ == duration::zero() || taken <= round_trip_) {
    round_trip_ = taken;
    measured_at_ = now;
  } else if (now - measured_at_ > shortest_round_trip_age_max) {
    // The path may have become longer, which looks like a queue until the window has drained.
    measured_at_ = now;
    phase_ = phase::closed;
  }
  // A window that was not full measures the publishers instead of the path. SYNCs are a quarter of
  // a window apart, so three quarters count as full.
  if (answered.under_way < bytes_ - bytes_ / 4) return true;
  // The peer has taken all bytes in front of the SYNC within the sample. Zero means unknown.
  rate_ = 1 + answered.under_way * std::micro::den / static_cast<std::uint64_t>(taken / 1us);
  // Older SYNCs show the previous size, and would repeat a correction that has been made.
  if (position > resized_at_) {
    // The target is the rate times this time. One round trip fills the path, the second lets a
    // higher rate show, and route_queue_time bridges the peer's pauses.
    const double factor = std::chrono::duration<double>(2 * round_trip_ + route_queue_time) / taken;
    const auto wanted =
        static_cast<std::uint64_t>(static_cast<double>(answered.under_way) * factor);
    // One late ACK costs at most a quarter. Growth is at most that of TCP's slow start.
    bytes_ = std::clamp(wanted, std::max(bytes_ - bytes_ / 4, route_window_bytes_min),
                        std::min(2 * bytes_, bytes_max_));
    resized_at_ = synced_;
  }
  return true;
}

duration send_window::ack_timeout() const noexcept {
  // A full window takes about two round trips, so an ACK gets twice that.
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
  // The rate may have halved since it was measured. The cap keeps a very low rate from hiding a
  // peer that has stopped.
  const std::chrono::milliseconds transfer(rate_ == 0 ? 0 : 2 * bytes * std::milli::den / rate_);
  return ack_timeout() + std::min<duration>(transfer, 2 * ack_timeout_max) - silence(now);
}

}  // namespace wirebird::broker
