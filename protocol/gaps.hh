#pragma once

#include "protocol/byte_vector.hh"

#include <bit>
#include <cstdint>

namespace wirebird::protocol {

/// returns: the first blank or control character from `at` on, or else `end`.
[[nodiscard]] inline const char* find_gap(const char* at, const char* end) noexcept {
  const auto gaps_at = [](const char* bytes) { return bits_of(load_vector(bytes) <= ' '); };
  for (; end - at >= 2 * vector_bytes; at += 2 * vector_bytes) [[likely]]
    if (const std::uint64_t gaps = gaps_at(at) | gaps_at(at + vector_bytes) << vector_bytes)
        [[likely]]
      return at + static_cast<unsigned>(std::countr_zero(gaps));
  if (end - at >= vector_bytes)
    if (const std::uint64_t gaps = gaps_at(at))
      return at + static_cast<unsigned>(std::countr_zero(gaps));
  while (at != end && static_cast<unsigned char>(*at) > ' ') ++at;
  return at;
}

}  // namespace wirebird::protocol
