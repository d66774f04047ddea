#include "dataplane/tcp/congestion/receive_credit.hh"

#include "dataplane/tcp/limits.hh"

#include <utility>

namespace wirebird::tcp {

namespace {

using namespace std::chrono_literals;

/// A third of a usual segment. The rest of the ring is for ACKs and for the smallest windows.
constexpr std::uint32_t credit_per_frame = 1448 / 3;
/// A quiet client waits behind the whole credit, so only a part is used while one is active.
constexpr std::uint32_t quiet_divisor = 4;
/// A thread that polls for window updates sees them late, which the shortest round trip does not
/// show. With the usual credit, that thread and the worker would take turns waiting for each other.
constexpr std::uint32_t software_peer_factor = 2;
/// Enough for the duplicate ACKs that report a loss.
constexpr std::uint32_t own_segments = 4;
/// Smaller parts of the whole credit mean so many senders that their own segments fill a third of
/// the ring. These parts shrink as they do beside a quiet client.
constexpr std::uint32_t crowded_part_bytes = 6 * 1024;
/// An epoch ends after this many credits of input. One burst therefore earns only a small window.
constexpr std::uint32_t credits_per_epoch = 4;
/// The part of a round trip above this counts twice, so that a window can double as in slow start.
constexpr duration local_round_trip = 250us;
/// From here on only the buffer limits a window, because each round trip of growth would be felt.
constexpr duration distant_round_trip = 5ms;
constexpr std::uint32_t unlimited_window = 1U << 30;

}  // namespace

receive_credit::receive_credit(const options& settings) noexcept
    : bytes_(settings.receive_ring_frames * credit_per_frame),
      bulk_factor_(settings.has_software_peer ? software_peer_factor : 1),
      recent_bytes_(credits_per_epoch * bytes_ / quiet_divisor) {}

void receive_credit::measure_path(share& own, duration round_trip, instant now) noexcept {
  const duration passed = now - own.sampled_at_;
  if (passed < std::max(round_trip, local_round_trip)) return;
  const duration covered = std::max(round_trip, 2 * round_trip - local_round_trip);
  const auto seen = static_cast<std::uint32_t>(std::min<std::int64_t>(
      covered * std::exchange(own.sample_bytes_, 0) / passed, limits::receive_window_max));
  own.path_bytes_ = std::max(seen, own.path_bytes_ - own.path_bytes_ / 4);
  own.sampled_at_ = now;
}

void receive_credit::renew(share& own, const path& over, bool has_quiet_clients,
                           instant now) noexcept {
  const std::uint32_t fresh = std::exchange(own.fresh_bytes_, 0);
  if (bytes_ == 0 || over.shortest_round_trip >= distant_round_trip) {
    // The handshake's single sample may show only that one side was busy.
    own.window_ = bytes_ != 0 && fresh == 0 ? limits::window_unscaled_max : unlimited_window;
    return;
  }
  measure_path(own, over.shortest_round_trip, now);
  own.sample_bytes_ += fresh;
  own.recent_bytes_ >>= std::min(epoch_ - std::exchange(own.epoch_, epoch_), 31U);
  own.recent_bytes_ += fresh;
  recent_bytes_ += fresh;
  const std::uint64_t credit = has_quiet_clients ? bytes_ / quiet_divisor : bytes_;
  auto part = static_cast<std::uint32_t>(credit * own.recent_bytes_ / recent_bytes_);
  if (!has_quiet_clients && part < crowded_part_bytes) part /= quiet_divisor;
  const std::uint32_t in_ring =
      std::max(own_segments * over.mss + part, has_quiet_clients ? 0 : part * bulk_factor_);
  own.window_ = std::max(window_min, in_ring + own.path_bytes_);
  for (; recent_bytes_ >= 2 * credit * credits_per_epoch; ++epoch_) recent_bytes_ /= 2;
}

}  // namespace wirebird::tcp
