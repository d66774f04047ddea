#pragma once

#include "dataplane/base/time.hh"

#include <array>
#include <bitset>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace wirebird::worker {

/// Predicts from the gaps between messages when the next one arrives, so that a worker polls at
/// that time and sleeps otherwise. One thread.
///
/// The time after a message is divided into slices. A histogram, whose old entries lose weight,
/// counts in which slice the next message arrived. A slice is worth polling if the message arrives
/// in it so often that each saved wake-up costs less polling than it is worth. So the worker polls
/// through short gaps, is awake in time for messages at a steady pace, and sleeps if they are rare
/// and random.
class gap_forecast {
 public:
  static constexpr duration slice = std::chrono::microseconds(16);
  static constexpr std::size_t slices = 256;  ///< a worker never polls for longer gaps
  /// Polling time that one saved wake-up may cost; a sleeping processor wakes about 40 us late.
  static constexpr duration wake_up_worth = std::chrono::microseconds(100);
  /// The same if only CPU time counts: what a sleep and a wake-up take of it.
  static constexpr duration wake_up_cost = std::chrono::microseconds(20);

  explicit gap_forecast(duration worth = wake_up_worth) noexcept : worth_(worth) {}

  /// A message arrived `gap` after the previous one.
  void on_gap(duration gap) noexcept;

  /// requires: quiet >= 0, the time since the last message. returns: how long to sleep now; zero:
  /// the next message is likely in this slice; duration::max(): none is likely soon.
  [[nodiscard]] duration sleep(duration quiet) noexcept;

 private:
  static constexpr std::uint32_t counted_max = 256;  ///< above this, all counts are halved
  static constexpr std::uint32_t learns_every = 16;  ///< number of gaps

  void learn() noexcept;

  duration worth_;
  std::array<std::uint16_t, slices> counts_{};
  std::uint32_t counted_ = 0;           ///< all counted gaps, including those beyond the slices
  std::uint32_t news_ = 0;              ///< gaps since learn()
  std::bitset<slices> polled_{0b1111};  ///< before there is enough data: the time of a fast answer
};

}  // namespace wirebird::worker
