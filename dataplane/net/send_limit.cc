#include "dataplane/net/send_limit.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/net/limits.hh"

#include <algorithm>

namespace wirebird::net {

std::size_t send_limit::bytes_in(duration time) const noexcept {
  if (time <= duration::zero()) return 0;
  return static_cast<std::size_t>(time.count()) * (speed_mbps_ != 0 ? speed_mbps_ : assumed_mbps) /
         wire_byte_ns;
}

/// returns: whether any worker that sends has quiet clients.
bool send_limit::share_quiet_clients(instant now, bool has_own) noexcept {
  const instant until = wire_.quiet_until.load(std::memory_order_relaxed);
  if (has_own && until < now + quiet_memory / 2)
    wire_.quiet_until.store(now + quiet_memory, std::memory_order_relaxed);
  return has_own || now < until;
}

duration send_limit::next_horizon(instant now, bool has_quiet_clients) noexcept {
  const duration gap = std::clamp(now - std::exchange(now_, now), duration::zero(), gap_memory);
  visit_gap_ -= visit_gap_ * gap.count() / gap_memory.count();
  if (is_holding_) visit_gap_ = std::max(visit_gap_, gap);
  return has_quiet_clients ? std::clamp(visit_gap_, quiet_horizon, bulk_horizon) : bulk_horizon;
}

bool send_limit::trusts_device(std::size_t unsent, std::size_t limit) noexcept {
  if (unsent < std::exchange(unsent_, unsent) || unsent < limit || now_ < distrusts_until_)
    device_moved_at_ = now_;
  if (now_ - device_moved_at_ > completion_timeout) distrusts_until_ = now_ + distrust_time;
  return now_ >= distrusts_until_;
}

send_limit::allowance send_limit::allow(instant now, bool has_quiet_clients,
                                        std::optional<std::size_t> unsent) noexcept {
  speed_mbps_ = wire_.speed_mbps.load(std::memory_order_relaxed);
  allowance given{SIZE_MAX, transmit_attached_bytes_max, frame::attached_bytes_max};
  has_quiet_clients = share_quiet_clients(now, has_quiet_clients);
  const duration horizon = next_horizon(now, has_quiet_clients);
  ring_bytes_ = std::max(std::min(ring_bytes_, bytes_in(own_free_at_ - now)), unsent.value_or(0));
  if (speed_mbps_ == 0 && !unsent) return given;

  const std::size_t horizon_bytes = bytes_in(horizon);
  const std::size_t device_limit = std::max<std::size_t>(horizon_bytes, frame::attached_bytes_max);
  given.queue_bytes = std::min(horizons_in_queue * device_limit, given.queue_bytes);
  if (speed_mbps_ != 0) {
    // A worker whose own packets are due gets a share even if others keep the link full.
    const std::size_t shares = std::size_t{2} * wire_.workers;
    const std::size_t backlog = bytes_in(wire_.free_at.load(std::memory_order_relaxed) - now);
    const std::size_t full = std::max(horizon_bytes, backlog);
    given.ring_bytes =
        own_free_at_ < now + horizon ? std::max(1 + full / shares, full - backlog) : 0;
    // The NIC finishes a large segment of each ring before it turns to a quiet client's packet.
    if (has_quiet_clients && now < held_at_ + quiet_memory / 2)
      given.segment_bytes = static_cast<std::uint32_t>(std::clamp<std::size_t>(
          horizon_bytes / shares, short_segment_bytes_min, given.segment_bytes));
  }
  if (unsent && trusts_device(*unsent, device_limit))
    given.ring_bytes = std::min(given.ring_bytes, device_limit - std::min(*unsent, device_limit));
  has_allowance_ = given.ring_bytes > 0;
  return given;
}

void send_limit::on_sent(std::size_t wire_bytes, bool holds_more) noexcept {
  is_holding_ = holds_more;
  if (holds_more) held_at_ = now_;
  ring_bytes_ += wire_bytes;
  peak_bytes_ = std::max(peak_bytes_, ring_bytes_);
  wire_bytes += std::exchange(uncharged_, 0);
  if (speed_mbps_ == 0 || wire_bytes == 0) return;
  const duration time(wire_bytes * wire_byte_ns / speed_mbps_);
  instant before = wire_.free_at.load(std::memory_order_relaxed);
  while (!wire_.free_at.compare_exchange_weak(before, std::max(before, now_) + time,
                                              std::memory_order_relaxed)) {
  }
  // Packets that overtake must not cost a waiting worker its place.
  own_free_at_ = (has_allowance_ ? std::max(before, now_) : own_free_at_) + time;
}

}  // namespace wirebird::net
