#pragma once

#include <chrono>
#include <ctime>

namespace wirebird::client {

using clock = std::chrono::steady_clock;

/// Stands for no limit, and does not overflow when it is added to a time.
inline constexpr clock::duration forever = std::chrono::seconds(1'000'000'000);

/// The time of the kernel's last tick, which is a few milliseconds old and cheaper to read.
[[nodiscard]] inline clock::time_point coarse_now() noexcept {
  timespec coarse{};
  clock_gettime(CLOCK_MONOTONIC_COARSE, &coarse);
  return clock::time_point(std::chrono::seconds(coarse.tv_sec) +
                           std::chrono::nanoseconds(coarse.tv_nsec));
}

}  // namespace wirebird::client
