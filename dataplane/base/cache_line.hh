#pragma once

#include <cstddef>

namespace wirebird {

/// Data that different threads write must be this far apart. One arm64 build serves CPUs with lines
/// of 64 and of 128 bytes, so it assumes the longer ones, as Debian's DPDK does.
#if defined(__aarch64__)
inline constexpr std::size_t cache_line_bytes = 128;
#else
inline constexpr std::size_t cache_line_bytes = 64;
#endif

}  // namespace wirebird
