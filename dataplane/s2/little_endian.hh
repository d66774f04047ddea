#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>

/// Integers of up to eight bytes at any alignment.
namespace wirebird::s2 {

static_assert(std::endian::native == std::endian::little);

[[nodiscard]] inline std::uint64_t load_le(const std::uint8_t* at, std::size_t bytes) noexcept {
  std::uint64_t number = 0;
  std::memcpy(&number, at, bytes);
  return number;
}

/// returns: the end of what it has written.
inline std::uint8_t* store_le(std::uint8_t* at, std::uint64_t number, std::size_t bytes) noexcept {
  std::memcpy(at, &number, bytes);
  return at + bytes;
}

}  // namespace wirebird::s2
