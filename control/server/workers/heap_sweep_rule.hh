#pragma once

#include "dataplane/base/time.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>

namespace wirebird::agent {

/// Decides when free heap returns to the kernel. A sweep discards all free pages, however recently
/// they were used, so it is due only when much has been unused for 30 s. Main thread.
class heap_sweep_rule {
 public:
  static constexpr duration sample_interval = std::chrono::seconds(5);
  static constexpr std::size_t unused_bytes_min = std::size_t{16} << 20U;
  /// A sweep visits all free blocks, so a large heap must also have shrunk by this part.
  static constexpr std::size_t unused_divisor = 8;

  [[nodiscard]] instant next_sample() const noexcept { return sampled_at_ + sample_interval; }
  /// The largest heap since the start. Its free blocks include those whose pages have returned.
  [[nodiscard]] std::size_t largest_bytes() const noexcept { return largest_bytes_; }

  /// `peak_bytes`: the largest heap since the previous sample.
  /// requires: now >= next_sample(). returns: whether the heap is to be swept now.
  [[nodiscard]] bool on_sample(std::size_t peak_bytes, instant now) noexcept {
    sampled_at_ = now;
    peaks_[samples_++ % peaks_.size()] = peak_bytes;
    largest_bytes_ = std::max(largest_bytes_, peak_bytes);
    held_bytes_ = std::max(held_bytes_, peak_bytes);
    const std::size_t needed = std::ranges::max(peaks_);
    if (held_bytes_ - needed < std::max(unused_bytes_min, held_bytes_ / unused_divisor))
      return false;
    // The sweep also returns what was freed less than 30 s ago.
    held_bytes_ = peak_bytes;
    peaks_.fill(peak_bytes);
    return true;
  }

 private:
  std::array<std::size_t, 6> peaks_{};  ///< of the last 30 s
  std::size_t samples_ = 0;
  std::size_t held_bytes_ = 0;  ///< the largest heap since the last sweep
  std::size_t largest_bytes_ = 0;
  instant sampled_at_{};
};

}  // namespace wirebird::agent
