#pragma once

#include <cstddef>
#include <cstring>

/// Comparisons of 16 bytes at a time, in the compiler's portable vector notation.
namespace wirebird::protocol {

inline constexpr std::ptrdiff_t vector_bytes = 16;
using byte_vector [[gnu::vector_size(vector_bytes)]] = unsigned char;
/// The result of comparing two vectors: all bits of a byte are set where the comparison holds.
using byte_flags = decltype(byte_vector{} == 0);

[[nodiscard]] inline byte_vector load_vector(const char* at) noexcept {
  byte_vector bytes;
  std::memcpy(&bytes, at, sizeof bytes);
  return bytes;
}

/// returns: one bit for each flag, with the first byte in the lowest bit.
[[nodiscard]] inline unsigned bits_of(byte_flags flags) noexcept {
#if defined(__SSE2__)
  using chars [[gnu::vector_size(vector_bytes)]] = char;
  return static_cast<unsigned>(__builtin_ia32_pmovmskb128(reinterpret_cast<chars>(flags)));
#else
  unsigned bits = 0;
  for (unsigned i = 0; i < vector_bytes; ++i) bits |= (flags[i] != 0 ? 1U : 0U) << i;
  return bits;
#endif
}

}  // namespace wirebird::protocol
