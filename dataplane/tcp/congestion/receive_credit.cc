#include "dataplane/tcp/congestion/receive_credit.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/tcp/limits.hh"

#include <algorithm>
#include <utility>

namespace wirebird::tcp {

namespace {

constexpr std::uint32_t unlimited_window = 1U << 30;

/// Four segments bring the duplicate ACKs that report a loss. Four jumbo segments would let a peer
/// with small messages take dozens of frames, so it gets the two that a tail loss probe needs to be
/// prompt, and what window scaling rounds away.
std::uint32_t own_bytes(std::uint32_t mss) noexcept {
  return std::max(4 * std::min(mss, usual_mss), 2 * mss + (1U << limits::window_shift));
}

/// On a long path, this window doubles in each round trip until it no longer limits the peer. If
/// the delay was the queue of a slow line, the peer's rate stays the same, and so this window stays
/// at one and a half times a large usual window, or at twice a small one.
std::uint32_t extended_window(std::uint32_t usual, std::uint32_t path_bytes) noexcept {
  return 2 * path_bytes - std::min(2 * path_bytes, (usual - receive_window_min) / 2);
}

/// Takes a quarter off, rounded up so that the value reaches zero.
std::uint32_t decayed(std::uint32_t bytes) noexcept {
  return bytes - (bytes + 3) / 4;
}

/// Weights a sample by its bytes, so that many light senders do not outweigh a heavy one.
std::uint32_t moving_mean(std::int64_t mean, std::int64_t value, std::int64_t bytes) noexcept {
  const std::int64_t weight = std::min(bytes, mean_span_bytes);
  return static_cast<std::uint32_t>((mean * (mean_span_bytes - weight) + value * weight) /
                                    mean_span_bytes);
}

}  // namespace

receive_credit::receive_credit(const options& settings) noexcept
    : bytes_(settings.receive_ring_frames * credit_bytes_per_frame),
      bulk_factor_(settings.has_software_peer ? software_peer_factor : 1),
      recent_bytes_(credits_per_epoch * bytes_ / quiet_divisor) {}

receive_credit::share::share() noexcept : window_(receive_window_min) {
  static_assert(renewal_bytes <= receive_window_min / 2, "a window is renewed before it closes");
}

std::uint32_t receive_credit::first_window(const options& settings) noexcept {
  const std::uint32_t bytes = settings.receive_buffer_bytes;
  return settings.receive_ring_frames == 0 ? bytes : std::min(bytes, receive_window_min);
}

void receive_credit::measure_path(share& own, duration round_trip, std::uint32_t part,
                                  bool has_quiet_clients, instant now) const noexcept {
  const duration passed = now - own.sampled_at_;
  // A sample of less than a round trip would measure a burst instead of the rate.
  if (passed < std::max(round_trip, sample_time_min)) return;
  const auto seen = static_cast<std::uint32_t>(std::min<std::int64_t>(
      round_trip * std::exchange(own.sample_bytes_, 0) / passed, limits::receive_window_max));
  // The path holds the rate times the round trip. The estimate rises at once and falls slowly, so
  // that a pause of the sender does not close its window.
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
  // Other senders gain headroom in steps while the ring drains. Under load, only those clearly
  // below the mean part keep it.
  if (is_main_sender)
    wanted = limits::receive_window_max;
  else if (has_spare_time)
    wanted = own.headroom_bytes_ + (part + receive_window_min) / 2;
  else if (part < mean_part_ - mean_part_ / 16)
    wanted = std::max(wanted, std::min(mean_part_, part + receive_window_min));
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
  const bool is_longer = over.round_trip > over.shortest_round_trip;
  own.is_extended_ = is_longer;
  const bool is_distant = over.shortest_round_trip >= distant_round_trip;
  if (bytes_ == 0 || over.shortest_round_trip >= unlimited_round_trip ||
      (is_distant && fresh == 0)) {
    // The handshake's single sample may show only that one side was busy.
    own.window_ = bytes_ != 0 && fresh == 0 ? limits::window_unscaled_max : unlimited_window;
    return;
  }
  // The credit is divided by recent input, which halves in each epoch. A connection applies the
  // halvings that it has missed, so that no epoch has to visit all connections.
  own.recent_bytes_ >>= std::min(epoch_ - std::exchange(own.epoch_, epoch_), 31U);
  own.recent_bytes_ += fresh;
  recent_bytes_ += fresh;
  const std::uint64_t credit = has_quiet_clients ? bytes_ / quiet_divisor : bytes_;
  auto part = static_cast<std::uint32_t>(credit * own.recent_bytes_ / recent_bytes_);
  if (!has_quiet_clients && part < crowded_part_bytes) part /= quiet_divisor;
  measure_path(own, over.round_trip, part, has_quiet_clients, now);
  if (is_longer) own.headroom_bytes_ = 0;
  own.sample_bytes_ += fresh;
  mean_part_ = moving_mean(mean_part_, part, fresh);
  mean_headroom_ = moving_mean(mean_headroom_, own.headroom_bytes_, fresh);
  const std::uint32_t headroom = headroom_of(own, part);
  // A path that is overestimated would let the peer displace the others little by little.
  if (over.shortest_round_trip > local_round_trip && part > mean_part_)
    part -= std::min(2 * (part - mean_part_), part / 2);
  const std::uint32_t in_ring =
      std::max(own_bytes(over.mss) + part, has_quiet_clients ? 0 : part * bulk_factor_);
  const std::uint32_t least =
      std::max(is_distant ? distant_window_min : receive_window_min, in_ring);
  own.window_ = std::max(least, is_longer ? extended_window(least, own.path_bytes_)
                                          : in_ring + own.path_bytes_ + headroom);
  own.is_extended_ = is_longer && own.window_ > least;
  for (; recent_bytes_ >= 2 * credit * credits_per_epoch; ++epoch_) recent_bytes_ /= 2;
}

}  // namespace wirebird::tcp
