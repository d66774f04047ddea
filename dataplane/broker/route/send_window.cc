#include "dataplane/broker/route/send_window.hh"

#include "dataplane/broker/limits.hh"

#include <algorithm>

namespace wirebird::broker {
namespace {

constexpr std::size_t open_syncs_max = 64;
/// The path may have become longer, so the shortest round trip is measured again after this time.
constexpr duration shortest_round_trip_age_max = 10s;
/// A SYNC is overdue after the first of these times plus four round trips, or after the second.
constexpr duration ack_timeout_min = 250ms;
constexpr duration ack_timeout_max = 1s;

}  // namespace

bool send_window::may_sync() const noexcept {
  return open_.size() < open_syncs_max;
}

bool send_window::needs_sync(std::uint64_t end) const noexcept {
  return end - synced_ >= std::max(bytes_ / 4, bytes_min / 2) && may_sync();
}

void send_window::on_sync(std::uint64_t end, instant now) {
  if (credited_at_ == instant{}) credited_at_ = now;
  open_.push_back({end, end - credited_, now});
  synced_ = end;
}

bool send_window::on_ack(std::uint64_t position, instant now) noexcept {
  if (open_.empty() || open_.front().position != position) return false;
  const open_sync answered = open_.front();
  open_.pop_front();
  credited_ = position;
  credited_at_ = now;

  const duration taken = std::max<duration>(now - answered.sent_at, 1us);
  const bool is_first = round_trip_ == duration::zero();
  const bool is_outdated = !is_first && now - measured_at_ > shortest_round_trip_age_max;
  if (is_first || is_outdated || taken <= round_trip_) {
    round_trip_ = taken;
    measured_at_ = now;
  }
  if (is_outdated) {
    resize(bytes_ / 4);  // the queue drains, so that the next round trips show the empty path
  } else if (position > resized_at_ && answered.under_way >= bytes_ - bytes_ / 4) {
    const double factor = std::chrono::duration<double>(2 * round_trip_ + queue_time) / taken;
    const auto wanted =
        static_cast<std::uint64_t>(static_cast<double>(answered.under_way) * factor);
    resize(std::clamp(wanted, bytes_ - bytes_ / 4, 2 * bytes_));
  }
  return true;
}

void send_window::resize(std::uint64_t wanted) noexcept {
  bytes_ = std::clamp(wanted, bytes_min, route_window_bytes_max);
  resized_at_ = synced_;
}

duration send_window::time_left(instant now) const noexcept {
  const duration timeout = std::min(ack_timeout_min + 4 * round_trip_, ack_timeout_max);
  return open_.empty() ? timeout : open_.front().sent_at + timeout - now;
}

}  // namespace wirebird::broker
