#pragma once

#include "dataplane/base/time.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace wirebird::tcp {

/// Spreads a large flush over the round trip, a little faster than the window would pass by itself
/// (RFC 9002 7.7 has the formula), so that it does not overrun the queue of a bottleneck. What ACKs
/// let out is spread already. On a LAN nothing is held back: there a window lasts no longer than
/// the ticks of a timer. One per connection.
class pacer {
 public:
  /// What the pace follows from: `window` bytes in a round trip, `segment` bytes each.
  struct path {
    std::uint32_t window = 0;
    std::uint32_t segment = 0;
    duration round_trip{};
    bool is_in_slow_start = false;
  };

  [[nodiscard]] static bool applies_to(duration round_trip) noexcept {
    return round_trip >= shortest_paced;
  }
  /// returns: whether a segment may leave now. If not, one may at next_at().
  [[nodiscard]] bool may_send(const path& over, instant now) noexcept {
    next_at_ = never;
    if (!applies_to(over.round_trip)) return true;
    const duration burst = burst_of(over);
    if (free_at_ <= now + burst) return true;
    next_at_ = free_at_ - burst / 2;
    return false;
  }
  /// returns: how many of `wanted` bytes may leave now. requires: may_send().
  [[nodiscard]] std::uint32_t allowed(const path& over, std::uint32_t wanted,
                                      instant now) const noexcept {
    if (!applies_to(over.round_trip)) return wanted;
    const duration left = now + burst_of(over) - std::max(free_at_, now);
    const std::int64_t segments = 1 + left / std::max(time_of(over, over.segment), duration(1));
    return static_cast<std::uint32_t>(std::min<std::int64_t>(segments * over.segment, wanted));
  }
  /// requires: may_send().
  void on_sent(const path& over, std::uint32_t bytes, instant now) noexcept {
    if (!applies_to(over.round_trip)) return;
    free_at_ = std::max(free_at_, now) + time_of(over, bytes);
  }
  /// When what was held back may go on; `never`: nothing is.
  [[nodiscard]] instant next_at() const noexcept { return next_at_; }
  /// It is asked again now, unless there is nothing left to send.
  void go_on() noexcept { next_at_ = never; }

 private:
  static constexpr duration shortest_paced = std::chrono::milliseconds(5);
  static constexpr duration burst_min = std::chrono::milliseconds(4);
  static constexpr std::uint32_t burst_segments = 10;  ///< as the initial window

  [[nodiscard]] static duration burst_of(const path& over) noexcept {
    return burst_min + time_of(over, burst_segments * over.segment);
  }
  /// Twice the window in a round trip while it doubles, then 5/4 of it.
  [[nodiscard]] static duration time_of(const path& over, std::uint32_t bytes) noexcept {
    const std::int64_t quarters = over.is_in_slow_start ? 8 : 5;
    const std::int64_t window = std::max(over.window, over.segment);
    return over.round_trip * std::int64_t{4} * bytes / (window * quarters);
  }

  instant free_at_{};  ///< when all that has left would have, at an even pace
  instant next_at_ = never;
};

}  // namespace wirebird::tcp
