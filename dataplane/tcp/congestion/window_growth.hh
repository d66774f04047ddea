#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/tcp/limits.hh"

#include <algorithm>
#include <cstdint>

namespace wirebird::tcp {

/// How large a receive window a connection is worth (dynamic right-sizing, Fisk and Feng 2001): a
/// window that is read within a round trip is what holds the peer back, so it doubles. On a short
/// path none ever is. One per connection.
///
/// Only the shortest round trip is known, because a publisher has nothing to acknowledge. A second,
/// long sample therefore covers real round trips of up to four times the shortest, as the headroom
/// of receive_credit does. The same tolerance in each round trip would let slow start overshoot.
class window_growth {
 public:
  /// The session has read `count` bytes. `round_trip`: the shortest that was measured; 0: none.
  /// returns: the window in bytes, `window` or twice as much.
  [[nodiscard]] std::uint32_t on_read(std::uint32_t count, std::uint32_t window,
                                      duration round_trip, instant now) noexcept {
    read_ += std::min(count, limits::receive_window_max);
    const duration passed = now - began_;
    if (passed < round_trip) return window;
    bool holds_back = passed < 2 * round_trip && read_ >= window / 2;
    long_sample_bytes_ += std::min(read_, window);
    const duration long_time = now - long_sample_at_;
    if (holds_back || long_time >= long_sample_round_trips * round_trip) {
      if (long_sample_bytes_ >= window / 4 && round_trip > duration::zero() &&
          long_sample_bytes_ / (long_time / round_trip) >= window / 4)
        holds_back = true;
      long_sample_at_ = now;
      long_sample_bytes_ = 0;
    }
    began_ = now;
    read_ = 0;
    return holds_back ? std::max(window, std::min(2 * window, limits::receive_window_max)) : window;
  }

 private:
  static constexpr int long_sample_round_trips = 32;

  instant began_{};
  std::uint32_t read_ = 0;  ///< since then; bytes
  std::uint32_t long_sample_bytes_ = 0;
  instant long_sample_at_{};  ///< never after began_
};

}  // namespace wirebird::tcp
