#pragma once

#include "dataplane/base/time.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace wirebird::agent {

/// Decides when free heap returns to the kernel. Meanwhile malloc_trim() holds the lock of each
/// worker's heap in turn, so it is due only when much has been unused for 30 s and the load is
/// light. Main thread.
class heap_trim_rule {
 public:
  static constexpr duration sample_interval = std::chrono::seconds(5);
  static constexpr std::size_t unused_bytes_min = std::size_t{16} << 20U;
  /// The call visits all free blocks, so a large heap must also have shrunk by this part.
  static constexpr std::size_t unused_divisor = 8;
  /// Messages and new connections of the whole server.
  static constexpr std::uint64_t light_events_per_second = 10'000;

  [[nodiscard]] instant next_sample() const noexcept { return sampled_at_ + sample_interval; }

  /// `peak_bytes`: the largest heap since the previous sample. `events`: all since the start.
  /// requires: now >= next_sample(). returns: whether the heap is to be trimmed now.
  [[nodiscard]] bool on_sample(std::size_t peak_bytes, std::uint64_t events, instant now) noexcept {
    const auto seconds = static_cast<std::uint64_t>((now - std::exchange(sampled_at_, now)) /
                                                    std::chrono::seconds(1));
    const bool is_light =
        events - std::exchange(events_, events) < seconds * light_events_per_second;
    peaks_[samples_++ % peaks_.size()] = peak_bytes;
    held_bytes_ = std::max(held_bytes_, peak_bytes);
    const std::size_t needed = std::ranges::max(peaks_);
    if (!is_light ||
        held_bytes_ - needed < std::max(unused_bytes_min, held_bytes_ / unused_divisor))
      return false;
    // The call also returns what was freed less than 30 s ago.
    held_bytes_ = peak_bytes;
    peaks_.fill(peak_bytes);
    return true;
  }

 private:
  std::array<std::size_t, 6> peaks_{};  ///< of the last 30 s
  std::size_t samples_ = 0;
  std::size_t held_bytes_ = 0;  ///< the largest heap since the last trim
  std::uint64_t events_ = 0;
  instant sampled_at_{};
};

}  // namespace wirebird::agent
