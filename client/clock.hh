#pragma once

#include <chrono>

namespace wirebird::client {

using clock = std::chrono::steady_clock;

/// Stands for no limit, and does not overflow when it is added to a time.
inline constexpr clock::duration forever = std::chrono::seconds(1'000'000'000);

}  // namespace wirebird::client
