#include "dataplane/base/checksum.hh"

#include <bit>
#include <cstring>

#if defined(__aarch64__)
#include <arm_neon.h>
#endif

namespace wirebird {

namespace {

std::uint64_t add_with_carry(std::uint64_t sum, std::uint64_t word) noexcept {
  sum += word;
  return sum + (sum < word ? 1 : 0);
}

/// Shorter inputs are summed faster without vectors.
constexpr std::size_t vector_bytes_min = 128;
constexpr std::size_t vector_step_bytes = 64;

/// Sums 64-bit lanes that may overflow; the sum of their upper halves recovers the carries.
/// requires: fewer than 2^24 steps.
[[gnu::always_inline]] inline std::uint64_t sum_of_steps(const std::uint8_t* at,
                                                         std::size_t steps) noexcept {
  using lanes [[gnu::vector_size(32)]] = std::uint64_t;
  lanes whole{};
  lanes upper{};
#pragma GCC unroll 2
  for (const std::uint8_t* const end = at + steps * vector_step_bytes; at != end;
       at += vector_step_bytes) {
    lanes first;
    lanes second;
    std::memcpy(&first, at, sizeof first);
    std::memcpy(&second, at + sizeof first, sizeof second);
    whole += first + second;
    upper += (first >> 32) + (second >> 32);
  }
  const lanes halves = whole - (upper << 32) + upper;
  return halves[0] + halves[1] + halves[2] + halves[3];
}

#if defined(__x86_64__)
[[gnu::target("avx2")]] std::uint64_t sum_with_avx2(const std::uint8_t* at,
                                                    std::size_t steps) noexcept {
  return sum_of_steps(at, steps);
}
#elif defined(__aarch64__)
/// Adds 32-bit words into 64-bit lanes, which cannot overflow.
std::uint64_t sum_with_neon(const std::uint8_t* at, std::size_t steps) noexcept {
  const auto add = [](uint64x2_t sum, const std::uint8_t* from) {
    return vpadalq_u32(sum, vreinterpretq_u32_u8(vld1q_u8(from)));
  };
  uint64x2_t first{};
  uint64x2_t second{};
  for (; steps > 0; --steps, at += vector_step_bytes) {
    first = add(add(first, at), at + 16);
    second = add(add(second, at + 32), at + 48);
  }
  return vaddvq_u64(vaddq_u64(first, second));
}
#endif

// The sum is taken in the machine's byte order, eight bytes at a time: a ones' complement sum of
// 16-bit words is the same up to a final byte swap (RFC 1071 2(B)).
inline std::uint64_t add_words(std::uint64_t sum, byte_view bytes) noexcept {
  const std::uint8_t* at = bytes.data();
  std::size_t left = bytes.size();
  std::uint64_t other = 0;
  for (; left >= 16; at += 16, left -= 16) {
    std::uint64_t first = 0;
    std::uint64_t second = 0;
    std::memcpy(&first, at, 8);
    std::memcpy(&second, at + 8, 8);
    sum = add_with_carry(sum, first);
    other = add_with_carry(other, second);
  }
  sum = add_with_carry(sum, other);
  for (; left >= 2; at += 2, left -= 2) {
    std::uint16_t word = 0;
    std::memcpy(&word, at, 2);
    sum = add_with_carry(sum, word);
  }
  if (left == 1) {
    std::uint16_t word = 0;
    std::memcpy(&word, at, 1);
    sum = add_with_carry(sum, word);
  }
  return sum;
}

}  // namespace

std::uint64_t checksum_add_baseline(std::uint64_t sum, byte_view bytes) noexcept {
  const std::size_t steps = bytes.size() / vector_step_bytes;
  return add_words(add_with_carry(sum, sum_of_steps(bytes.data(), steps)),
                   bytes.subspan(steps * vector_step_bytes));
}

std::uint64_t checksum_add(std::uint64_t sum, byte_view bytes) noexcept {
  if (bytes.size() < vector_bytes_min) return add_words(sum, bytes);
#if defined(__x86_64__)
  if (__builtin_cpu_supports("avx2")) {
    const std::size_t steps = bytes.size() / vector_step_bytes;
    return add_words(add_with_carry(sum, sum_with_avx2(bytes.data(), steps)),
                     bytes.subspan(steps * vector_step_bytes));
  }
#endif
#if defined(__aarch64__)
  const std::size_t steps = bytes.size() / vector_step_bytes;
  return add_words(add_with_carry(sum, sum_with_neon(bytes.data(), steps)),
                   bytes.subspan(steps * vector_step_bytes));
#else
  return checksum_add_baseline(sum, bytes);
#endif
}

std::uint64_t checksum_pseudo_header(const ip_address& source, const ip_address& destination,
                                     std::uint8_t protocol, std::uint32_t length) noexcept {
  const std::size_t skip = source.is_v4() ? 12 : 0;
  std::uint64_t sum = checksum_add(0, byte_view(source.octets).subspan(skip));
  sum = checksum_add(sum, byte_view(destination.octets).subspan(skip));
  const std::uint8_t tail[8] = {static_cast<std::uint8_t>(length >> 24),
                                static_cast<std::uint8_t>(length >> 16),
                                static_cast<std::uint8_t>(length >> 8),
                                static_cast<std::uint8_t>(length),
                                0,
                                0,
                                0,
                                protocol};
  return checksum_add(sum, tail);
}

std::uint16_t checksum_finish(std::uint64_t sum) noexcept {
  sum = (sum & 0xffffffff) + (sum >> 32);
  sum = (sum & 0xffffffff) + (sum >> 32);
  sum = (sum & 0xffff) + (sum >> 16);
  sum = (sum & 0xffff) + (sum >> 16);
  auto folded = static_cast<std::uint16_t>(sum);
  if constexpr (std::endian::native == std::endian::little)
    folded = static_cast<std::uint16_t>((folded << 8) | (folded >> 8));
  return static_cast<std::uint16_t>(~folded);
}

}  // namespace wirebird
