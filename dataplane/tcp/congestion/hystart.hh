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
    if (phase_ == phase::slow_start)
      look_for_rise(nxt, round_trip);
    else if (phase_ == phase::conservative && samples_ >= samples_min && shortest_ < baseline_)
      phase_ = phase::slow_start;
    return phase_;
  }

 private:
  // RFC 9406 4.3.
  static constexpr duration least = std::chrono::milliseconds(4);
  static constexpr duration most = std::chrono::milliseconds(16);
  static constexpr unsigned samples_min = 8;
  static constexpr unsigned conservative_rounds = 5;

  [[nodiscard]] static bool is_rise(duration before, duration after) noexcept {
    return before != duration::zero() && after >= before + std::clamp(before / 8, least, most);
  }
  /// Anywhere in a round: its first samples tell of the window of the round before.
  void look_for_rise(sequence nxt, duration round_trip) noexcept {
    if (!is_rise(last_shortest_, round_trip)) {
      risen_ = 0;
      return;
    }
    baseline_ = risen_ == 0 ? round_trip : std::min(baseline_, round_trip);
    if (++risen_ < samples_min) return;
    phase_ = phase::conservative;
    rounds_left_ = conservative_rounds;
    round_end_ = nxt;
    samples_ = risen_ = 0;
  }
  void begin_round(sequence nxt) noexcept {
    // A second rise, over a whole round, is no jitter: see tcp/README.md.
    const bool is_confirmed = samples_ >= samples_min && is_rise(baseline_, shortest_);
    if (phase_ == phase::conservative && (--rounds_left_ == 0 || is_confirmed))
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
  std::uint8_t risen_ = 0;  ///< samples in a row
};

}  // namespace wirebird::tcp
