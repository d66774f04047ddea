#pragma once

#include <cstddef>
#include <cstring>

#if defined(__aarch64__)
#include <arm_neon.h>
#endif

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

/// bits_of() for any CPU.
[[nodiscard]] inline unsigned portable_bits_of(byte_flags flags) noexcept {
  unsigned bits = 0;
  for (unsigned i = 0; i < vector_bytes; ++i) bits |= (flags[i] != 0 ? 1U : 0U) << i;
  return bits;
}

/// returns: one bit for each flag, with the first byte in the lowest bit.
[[nodiscard]] inline unsigned bits_of(byte_flags flags) noexcept {
#if defined(__SSE2__)
  using chars [[gnu::vector_size(vector_bytes)]] = char;
  return static_cast<unsigned>(__builtin_ia32_pmovmskb128(reinterpret_cast<chars>(flags)));
#elif defined(__aarch64__)
  // Each flag keeps its own bit. With the halves interleaved, one sum yields both bytes.
  const uint8x16_t weights{1, 2, 4, 8, 16, 32, 64, 128, 1, 2, 4, 8, 16, 32, 64, 128};
  const uint8x16_t bits = vandq_u8(reinterpret_cast<uint8x16_t>(flags), weights);
  return vaddvq_u16(vreinterpretq_u16_u8(vzip1q_u8(bits, vextq_u8(bits, bits, 8))));
#else
  return portable_bits_of(flags);
#endif
}

}  // namespace wirebird::protocol
