#pragma once

#include "dataplane/base/time.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace wirebird::tcp {

/// Notices that the path to a publisher has become longer than its shortest round trip. That
/// happens when a line fails over, or when a SYN proxy has answered the handshake.
///
/// Every sample is an upper bound of the round trip, because the peer may have paused, or its
/// segment may have waited in a queue. So one short sample disproves a long path at once, and a
/// longer path counts only when all samples of a second agree. One per connection.
class path_delay {
 public:
  explicit path_delay(instant now) noexcept : probed_at_(wrapped(now)) {}

  /// `shortest`: the shortest round trip in the life of the connection.
  [[nodiscard]] duration current(duration shortest) const noexcept {
    return std::max<duration>(shortest, longer_);
  }

  /// `is_extended`: the window has already grown for a longer path. A further delay may then be the
  /// queue that this window causes on a slow line, and must not lead to a still larger window.
  void on_sample(duration sample, duration shortest, bool is_extended, instant now) noexcept {
    if (sample > sample_max) return;
    const auto measured = std::chrono::duration_cast<short_time>(sample);
    const bool is_long = sample > 2 * shortest + margin;
    longer_ = is_long ? std::min(longer_, measured) : short_time{};
    if (is_extended || !is_long) {
      candidate_ = {};
    } else if (candidate_ == short_time{}) {
      candidate_ = measured;
      candidate_since_ = wrapped(now);
    } else {
      candidate_ = std::min(candidate_, measured);
      if (wrapped(now) - candidate_since_ >= agreement_time)
        longer_ = std::exchange(candidate_, {});
    }
  }

  // The data of a peer without timestamps gives no samples. Such a peer gets a segment like a
  // keepalive probe, which its TCP answers at once.

  /// The peer's receive window is being renewed. returns: whether to send a probe now.
  [[nodiscard]] bool starts_probe(instant now) noexcept {
    renewals_ = std::min<std::uint8_t>(renewals_ + 1, renewals_per_probe);
    if (renewals_ < renewals_per_probe || wrapped(now) - probed_at_ < probe_interval) return false;
    renewals_ = 0;
    probed_at_ = wrapped(now);
    is_probing_ = true;
    return true;
  }
  /// A segment without data has acknowledged nothing new, as the answer to a probe does.
  void on_bare_ack(duration shortest, bool is_extended, instant now) noexcept {
    if (!is_probing_) return;
    is_probing_ = false;
    on_sample(wrapped(now) - probed_at_, shortest, is_extended, now);
  }

 private:
  /// It keeps a connection small. As a point in time, it wraps around after 71 minutes.
  using short_time = std::chrono::duration<std::uint32_t, std::micro>;

  /// Longer samples say more about the peer's pauses than about any path.
  static constexpr duration sample_max = std::chrono::seconds(2);
  static constexpr duration agreement_time = std::chrono::seconds(1);
  /// Linux answers two such probes a second.
  static constexpr duration probe_interval = std::chrono::seconds(1);
  /// A publisher that sends less than two of the smallest windows is not probed.
  static constexpr std::uint8_t renewals_per_probe = 4;

  /// The headroom of a window covers twice the shortest round trip. This margin beyond that covers
  /// the tick of a timestamp and a long iteration of the worker.
  static constexpr duration margin = std::chrono::milliseconds(2);

  [[nodiscard]] static short_time wrapped(instant now) noexcept {
    return std::chrono::duration_cast<short_time>(now.time_since_epoch());
  }

  short_time longer_{};     ///< 0: the shortest round trip still holds
  short_time candidate_{};  ///< the shortest of the long samples in a row; 0: none
  short_time candidate_since_{};
  short_time probed_at_;
  std::uint8_t renewals_ = 0;  ///< since the last probe
  bool is_probing_ = false;
};

}  // namespace wirebird::tcp
