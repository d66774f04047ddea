#include "dataplane/tcp/congestion/window_pacer.hh"

#include "dataplane/base/check.hh"
#include "dataplane/base/flow_limits.hh"
#include "dataplane/stream/scheduler.hh"

#include <algorithm>
#include <utility>

namespace wirebird::tcp {

[[gnu::noinline]] void window_pacer::announce(instant quiet_at) noexcept {
  shares_from_ = quiet_at + quiet_memory;
  if (wire_ != nullptr)
    wire_->paced_until.store(shares_from_ + stream::policy::active_time, std::memory_order_relaxed);
}

bool window_pacer::is_active(instant now) noexcept {
  if (wire_ == nullptr) return false;
  speed_mbps_ = wire_->speed_mbps.load(std::memory_order_relaxed);
  return speed_mbps_ != 0 && now < wire_->paced_until.load(std::memory_order_relaxed);
}

std::uint32_t window_pacer::turn_bytes(std::uint32_t wanted, std::uint32_t mss) const noexcept {
  WIREBIRD_ASSERT(speed_mbps_ != 0);
  const std::uint64_t of_link = std::uint64_t{pacing_turn.count()} * speed_mbps_ / paced_byte_ns;
  const std::uint64_t most = std::max(of_link, std::uint64_t{2} * mss);
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(wanted, most)) / mss * mss;
}

/// A turn usually arrives as one coalesced segment. The worker's other segments, mostly ACKs, take
/// the link's time too, so the next turn pays for their headers, up to its own size.
duration window_pacer::take_cost(std::uint32_t bytes, std::uint32_t mss) noexcept {
  const std::uint64_t received = segments_in_.value();
  const std::uint64_t fresh = received - std::exchange(charged_segments_, received);
  const std::uint64_t others =
      std::min<std::uint64_t>(fresh > 0 ? fresh - 1 : 0, bytes / segment_overhead_bytes);
  const std::uint64_t wire_bytes = bytes + (bytes / mss + others) * segment_overhead_bytes;
  return duration(wire_bytes * paced_byte_ns / speed_mbps_);
}

bool window_pacer::reserve(const four_tuple& connection, std::uint32_t bytes, std::uint32_t mss,
                           instant now) {
  WIREBIRD_ASSERT(wire_ != nullptr && speed_mbps_ != 0);
  const duration cost = take_cost(bytes, mss);
  if (cost <= prepaid_) {
    prepaid_ -= cost;
    return true;
  }
  instant begin = wire_->reserved_until.load(std::memory_order_relaxed);
  if (begin > now + pacing_wait_max) return true;
  const duration time = begin <= now + pacing_horizon ? std::max(cost, pacing_portion) : cost;
  prepaid_ += time - cost;
  while (!wire_->reserved_until.compare_exchange_weak(
      begin, std::max(begin, now - pacing_catch_up) + time, std::memory_order_relaxed)) {
  }
  if (begin <= now + pacing_horizon) return true;
  waiting_.push_back({begin - pacing_horizon, connection});
  return false;
}

std::optional<four_tuple> window_pacer::take_due(instant now) noexcept {
  if (waiting_.empty() || waiting_.front().due > now) return std::nullopt;
  const four_tuple connection = waiting_.front().connection;
  waiting_.pop_front();
  return connection;
}

}  // namespace wirebird::tcp
