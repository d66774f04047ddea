#pragma once

#include <cstddef>

namespace wirebird {

/// The shortest cache line of the supported CPUs.
inline constexpr std::size_t prefetch_stride = 64;

/// Starts to load `Bytes` bytes into the cache. requires: the address is not null.
/// GCC deletes the call of a function that only prefetches, unless it is inlined first.
template <std::size_t Bytes>
[[gnu::always_inline]] inline void prefetch_bytes(const void* first) noexcept {
  const char* const bytes = static_cast<const char*>(first);
#pragma GCC unroll 32
  for (std::size_t at = 0; at < Bytes - 1; at += prefetch_stride) __builtin_prefetch(bytes + at);
  __builtin_prefetch(bytes + Bytes - 1);
}

}  // namespace wirebird
