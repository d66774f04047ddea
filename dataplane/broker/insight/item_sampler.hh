#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/base/random.hh"
#include "dataplane/broker/insight/sampling_rate.hh"

#include <cstdint>
#include <utility>

namespace wirebird::broker {

/// Chooses the items of batches whose subjects are counted, about `samples_per_window` of them at
/// any load. An item that is not chosen costs a decrement. One worker.
class item_sampler {
 public:
  explicit item_sampler(std::uint64_t seed) noexcept : choices_(seed) {}

  /// Counts an item. returns: whether it is chosen; then take() must follow.
  [[nodiscard]] bool is_due() noexcept { return --left_ == 0; }

  /// returns: the number of items that the chosen one stands for.
  [[nodiscard]] std::uint32_t take() noexcept {
    const std::uint32_t weight = gap_;
    items_ += weight;
    rate_.on_sample();
    draw_gap();
    return weight;
  }

  /// Expects as many items in the next window as there were in this one.
  void end_window() noexcept {
    WIREBIRD_ASSERT(left_ <= gap_);
    rate_.end_window(std::exchange(items_, 0) + (gap_ - left_), samples_per_window);
    draw_gap();
  }

  static constexpr std::uint32_t samples_per_window = 2048;

 private:
  void draw_gap() noexcept { left_ = gap_ = rate_.draw_gap(choices_); }

  std::uint32_t left_ = 1;  ///< items up to and including the next chosen one
  std::uint32_t gap_ = 1;   ///< the value at which `left_` began
  sampling_rate<1U << 20U, 32> rate_;
  std::uint64_t items_ = 0;  ///< in this window, up to the last sample
  random choices_;
};

}  // namespace wirebird::broker
