#include "dataplane/tcp/congestion/receive_credit.hh"

#include "dataplane/tcp/limits.hh"

#include <utility>

namespace wirebird::tcp {

namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t usual_mss = 1448;
/// The rest of the ring is for ACKs, for the smallest windows and for headroom.
constexpr std::uint32_t credit_per_frame = usual_mss / 3;
/// A quiet client waits behind the whole credit, so only a part is used while one is active.
constexpr std::uint32_t quiet_divisor = 4;
/// A thread that polls for window updates sees them late, which the shortest round trip does not
/// show. With the usual credit, that thread and the worker would take turns waiting for each other.
constexpr std::uint32_t software_peer_factor = 2;
/// Smaller parts of the whole credit mean so many senders that their own segments fill a third of
/// the ring. These parts shrink as they do beside a quiet client.
constexpr std::uint32_t crowded_part_bytes = 6 * 1024;
/// An epoch ends after this many credits of input. One burst therefore earns only a small window.
constexpr std::uint32_t credits_per_epoch = 4;
/// The input over which the means are taken.
constexpr std::int64_t mean_span_bytes = 1 << 20;
/// About one long iteration. A rate over a shorter time would show only single reads.
constexpr duration sample_time_min = 250us;
/// Only the part of a round trip above this earns headroom; the credit covers the rest.
constexpr duration local_round_trip = 50us;
/// Headroom covers round trips of four times the shortest. Beside quiet clients, which may wait
/// behind it in a switch, it covers twice the shortest.
constexpr std::int64_t headroom_paths_max = 3;
/// Each round trip of growth would be felt from here on, so a window is as large as a new buffer.
constexpr duration distant_round_trip = 5ms;
constexpr std::uint32_t distant_window_min = 512 * 1024;
/// From here on only the buffer limits a window. The largest buffer carries 350 MB/s.
constexpr duration unlimited_round_trip = 12ms;
constexpr std::uint32_t unlimited_window = 1U << 30;

/// Four segments bring the duplicate ACKs that report a loss. Four jumbo segments would let a peer
/// with small messages take dozens of frames, so it gets the two that a tail loss probe needs to be
/// prompt, and what window scaling rounds away.
std::uint32_t own_bytes(std::uint32_t mss) noexcept {
  return std::max(4 * std::min(mss, usual_mss), 2 * mss + (1U << limits::window_shift));
}

std::uint32_t decayed(std::uint32_t bytes) noexcept {
  return bytes - (bytes + 3) / 4;
}

std::uint32_t moving_mean(std::int64_t mean, std::int64_t value, std::int64_t bytes) noexcept {
  const std::int64_t weight = std::min(bytes, mean_span_bytes);
  return static_cast<std::uint32_t>((mean * (mean_span_bytes - weight) + value * weight) /
                                    mean_span_bytes);
}

}  // namespace

receive_credit::receive_credit(const options& settings) noexcept
    : bytes_(settings.receive_ring_frames * credit_per_frame),
      bulk_factor_(settings.has_software_peer ? software_peer_factor : 1),
      recent_bytes_(credits_per_epoch * bytes_ / quiet_divisor) {}

void receive_credit::measure_path(share& own, duration round_trip, std::uint32_t part,
                                  bool has_quiet_clients, instant now) const noexcept {
  const duration passed = now - own.sampled_at_;
  if (passed < std::max(round_trip, sample_time_min)) return;
  const auto seen = static_cast<std::uint32_t>(std::min<std::int64_t>(
      round_trip * std::exchange(own.sample_bytes_, 0) / passed, limits::receive_window_max));
  own.path_bytes_ = std::max(seen, decayed(own.path_bytes_));
  const bool has_spare_time = drained_at_ > std::exchange(own.sampled_at_, now);
  if (round_trip <= local_round_trip) {
    own.headroom_bytes_ = 0;
    return;
  }
  std::uint32_t wanted = decayed(own.headroom_bytes_);
  // Beside quiet clients, short iterations move a backlog from the ring to its connection. The main
  // sender displaces no peer by that, and its small credit alone would not bridge a pause.
  const bool is_main_sender = has_quiet_clients && part > bytes_ / quiet_divisor * 3 / 4;
  if (is_main_sender)
    wanted = limits::receive_window_max;
  else if (has_spare_time)
    wanted = own.headroom_bytes_ + (part + window_min) / 2;
  else if (part < mean_part_ - mean_part_ / 16)
    wanted = std::max(wanted, std::min(mean_part_, part + window_min));
  const std::int64_t most = (round_trip - local_round_trip) * own.path_bytes_ *
                            (has_quiet_clients ? 1 : headroom_paths_max) / round_trip;
  own.headroom_bytes_ = static_cast<std::uint32_t>(
      std::min<std::int64_t>({wanted, most, limits::receive_window_max}));
}

// On a full link, the headroom of distant peers waits in the switch, where it would displace nearer
// senders. These therefore get a little more than the mean headroom, which their own input lowers.
// A light sender gets a fraction of that.
std::uint32_t receive_credit::headroom_of(const share& own, std::uint32_t part) const noexcept {
  if (own.headroom_bytes_ > 0 || mean_headroom_ == 0) return own.headroom_bytes_;
  const std::uint64_t whole = mean_headroom_ + mean_headroom_ / 2;
  return static_cast<std::uint32_t>(2 * part >= mean_part_ ? whole : whole * 2 * part / mean_part_);
}

void receive_credit::renew(share& own, const path& over, bool has_quiet_clients,
                           instant now) noexcept {
  const std::uint32_t fresh = std::exchange(own.fresh_bytes_, 0);
  const bool is_distant = over.shortest_round_trip >= distant_round_trip;
  if (bytes_ == 0 || over.shortest_round_trip >= unlimited_round_trip ||
      (is_distant && fresh == 0)) {
    // The handshake's single sample may show only that one side was busy.
    own.window_ = bytes_ != 0 && fresh == 0 ? limits::window_unscaled_max : unlimited_window;
    return;
  }
  own.recent_bytes_ >>= std::min(epoch_ - std::exchange(own.epoch_, epoch_), 31U);
  own.recent_bytes_ += fresh;
  recent_bytes_ += fresh;
  const std::uint64_t credit = has_quiet_clients ? bytes_ / quiet_divisor : bytes_;
  auto part = static_cast<std::uint32_t>(credit * own.recent_bytes_ / recent_bytes_);
  if (!has_quiet_clients && part < crowded_part_bytes) part /= quiet_divisor;
  measure_path(own, over.shortest_round_trip, part, has_quiet_clients, now);
  own.sample_bytes_ += fresh;
  mean_part_ = moving_mean(mean_part_, part, fresh);
  mean_headroom_ = moving_mean(mean_headroom_, own.headroom_bytes_, fresh);
  const std::uint32_t headroom = headroom_of(own, part);
  // A path that is overestimated would let the peer displace the others little by little.
  if (over.shortest_round_trip > local_round_trip && part > mean_part_)
    part -= std::min(2 * (part - mean_part_), part / 2);
  const std::uint32_t in_ring =
      std::max(own_bytes(over.mss) + part, has_quiet_clients ? 0 : part * bulk_factor_);
  own.window_ =
      std::max(is_distant ? distant_window_min : window_min, in_ring + own.path_bytes_ + headroom);
  for (; recent_bytes_ >= 2 * credit * credits_per_epoch; ++epoch_) recent_bytes_ /= 2;
}

}  // namespace wirebird::tcp
