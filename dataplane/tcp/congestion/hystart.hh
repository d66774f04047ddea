#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/tcp/segments/seq.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace wirebird::tcp {

/// HyStart++ (RFC 9406): ends the first slow start when round trips grow, before the queue on the
/// path is full and drops half a window. One per connection.
class hystart {
 public:
  enum class phase : std::uint8_t {
    slow_start,
    conservative,  ///< the window grows by a quarter as much: perhaps the growth was a mistake
    done,          ///< congestion avoidance
  };

  /// An ACK for bytes that were sent once came `round_trip` after them (4.2).
  phase on_ack(sequence una, sequence nxt, duration round_trip) noexcept {
    // One that lies ahead of everything sent was left behind 2^31 bytes ago.
    if (una >= round_end_ || round_end_ > nxt) begin_round(nxt);
    shortest_ = samples_ == 0 ? round_trip : std::min(shortest_, round_trip);
    ++samples_;
    if (phase_ == phase::done || samples_ < samples_min) return phase_;
    if (phase_ == phase::conservative) {
      if (shortest_ < baseline_) phase_ = phase::slow_start;
    } else if (last_shortest_ != duration::zero() && has_risen_from(last_shortest_)) {
      phase_ = phase::conservative;
      baseline_ = shortest_;
      rounds_left_ = conservative_rounds;
    }
    return phase_;
  }

 private:
  // RFC 9406 4.3.
  static constexpr duration least = std::chrono::milliseconds(4);
  static constexpr duration most = std::chrono::milliseconds(16);
  static constexpr unsigned samples_min = 8;
  static constexpr unsigned conservative_rounds = 5;

  [[nodiscard]] bool has_risen_from(duration before) const noexcept {
    return samples_ >= samples_min && shortest_ >= before + std::clamp(before / 8, least, most);
  }
  void begin_round(sequence nxt) noexcept {
    // A second rise, over a whole round, is no jitter: see DECISIONS.md.
    if (phase_ == phase::conservative && (--rounds_left_ == 0 || has_risen_from(baseline_)))
      phase_ = phase::done;
    round_end_ = nxt;
    last_shortest_ = samples_ == 0 ? duration::zero() : shortest_;
    samples_ = 0;
  }

  duration shortest_{};       ///< round trip in this round
  duration last_shortest_{};  ///< in the one before; zero: none was measured
  duration baseline_{};       ///< when the conservative phase began
  sequence round_end_;
  unsigned samples_ = 0;
  unsigned rounds_left_ = 0;
  phase phase_ = phase::slow_start;
};

}  // namespace wirebird::tcp
