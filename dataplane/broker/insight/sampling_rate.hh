#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/base/random.hh"

#include <algorithm>
#include <cstdint>

namespace wirebird::broker {

/// The gaps between the samples of a stream of items. They give a chosen number of samples in each
/// window at any load, and below that rate every item is a sample. Gaps are random, so that no
/// periodic pattern is missed. Invariant: a gap is at least 1, and less than twice `MeanGapMax`.
/// The mean gap doubles after each `SamplesPerDoubling` that a window did not expect.
template <std::uint32_t MeanGapMax, std::uint32_t SamplesPerDoubling>
class sampling_rate {
 public:
  void on_sample() noexcept {
    WIREBIRD_ASSERT(samples_left_ > 0);
    // More items have come than the last window predicted.
    if (--samples_left_ > 0) return;
    samples_left_ = SamplesPerDoubling;
    mean_gap_ = std::min(2 * mean_gap_, MeanGapMax);
  }

  /// Expects as many items in the next window as there were in this one. requires: samples > 0.
  void end_window(std::uint64_t items, std::uint32_t samples) noexcept {
    mean_gap_ =
        static_cast<std::uint32_t>(std::min<std::uint64_t>(items / samples + 1, MeanGapMax));
    // The margin keeps ordinary variation from doubling the gap.
    samples_left_ = items / mean_gap_ * 5 / 4 + SamplesPerDoubling;
  }

  /// returns: the number of items up to and including the next sample.
  [[nodiscard]] std::uint32_t draw_gap(random& choices) const noexcept {
    return mean_gap_ == 1 ? 1 : 1 + static_cast<std::uint32_t>(choices.below(2 * mean_gap_ - 1));
  }

 private:
  std::uint32_t mean_gap_ = 1;
  std::uint64_t samples_left_ = SamplesPerDoubling;  ///< until the mean gap doubles
};

}  // namespace wirebird::broker
