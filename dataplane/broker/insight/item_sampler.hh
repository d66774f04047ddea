#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/base/random.hh"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace wirebird::broker {

/// Chooses the items of batches whose subjects are counted, about `samples_per_window` of them at
/// any load. Below that rate it chooses every item. Gaps are random, so that no periodic pattern of
/// subjects is missed. An item that is not chosen costs a decrement. One worker.
class item_sampler {
 public:
  explicit item_sampler(std::uint64_t seed) noexcept : choices_(seed) {}

  /// Counts an item. returns: whether it is chosen; then take() must follow.
  [[nodiscard]] bool is_due() noexcept { return --left_ == 0; }

  /// returns: the number of items that the chosen one stands for.
  [[nodiscard]] std::uint32_t take() noexcept {
    WIREBIRD_ASSERT(samples_left_ > 0);
    const std::uint32_t weight = gap_;
    items_ += weight;
    // More items have come than the last window predicted.
    if (--samples_left_ == 0) {
      samples_left_ = samples_per_doubling;
      mean_gap_ = std::min(2 * mean_gap_, mean_gap_max);
    }
    draw_gap();
    return weight;
  }

  /// Expects as many items in the next window as there were in this one.
  void end_window() noexcept {
    WIREBIRD_ASSERT(left_ <= gap_);
    const std::uint64_t items = std::exchange(items_, 0) + (gap_ - left_);
    mean_gap_ = static_cast<std::uint32_t>(
        std::min<std::uint64_t>(items / samples_per_window + 1, mean_gap_max));
    // The margin keeps ordinary variation from doubling the gap.
    samples_left_ = items / mean_gap_ * 5 / 4 + samples_per_doubling;
    draw_gap();
  }

  static constexpr std::uint32_t samples_per_window = 2048;

 private:
  static constexpr std::uint32_t samples_per_doubling = 32;
  static constexpr std::uint32_t mean_gap_max = 1U << 20U;

  void draw_gap() noexcept {
    // The gap is uniform around its mean. A fixed one would miss parts of periodic traffic.
    if (mean_gap_ > 1)
      gap_ = 1 + static_cast<std::uint32_t>(choices_.below(2 * mean_gap_ - 1));
    else
      gap_ = 1;
    left_ = gap_;
  }

  std::uint32_t left_ = 1;  ///< items up to and including the next chosen one
  std::uint32_t gap_ = 1;   ///< the value at which `left_` began
  std::uint32_t mean_gap_ = 1;
  std::uint64_t samples_left_ = samples_per_doubling;  ///< until the mean gap doubles
  std::uint64_t items_ = 0;                            ///< in this window, up to the last sample
  random choices_;
};

}  // namespace wirebird::broker
