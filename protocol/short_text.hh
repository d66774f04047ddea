#pragma once

#include "protocol/byte_vector.hh"

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

/// Moving and comparing texts most of which are short: two moves that may overlap cost less than a
/// call of the library.
namespace wirebird::protocol {

template <std::size_t size>
inline void move_bytes(char* to, const char* from) noexcept {
  std::memcpy(to, from, size);
}

/// Copies `size` bytes. returns: behind the last one written.
inline char* copy_short(char* out, const char* from, std::size_t size) noexcept {
  if (size - 16 <= 16) {
    move_bytes<16>(out, from);
    move_bytes<16>(out + size - 16, from + size - 16);
  } else if (size > 32) {
    if (size <= 64) {
      move_bytes<32>(out, from);
      move_bytes<32>(out + size - 32, from + size - 32);
    } else {
      std::memcpy(out, from, size);
    }
  } else if (size >= 8) {
    move_bytes<8>(out, from);
    move_bytes<8>(out + size - 8, from + size - 8);
  } else if (size >= 4) {
    move_bytes<4>(out, from);
    move_bytes<4>(out + size - 4, from + size - 4);
  } else if (size > 0) {
    out[0] = from[0];
    out[size / 2] = from[size / 2];
    out[size - 1] = from[size - 1];
  }
  return out + size;
}

template <typename Word>
[[nodiscard]] inline bool equal_words(const char* a, const char* b) noexcept {
  Word left = 0;
  Word right = 0;
  std::memcpy(&left, a, sizeof left);
  std::memcpy(&right, b, sizeof right);
  return left == right;
}

[[nodiscard]] inline bool equal_texts(const char* a, const char* b, std::size_t size) noexcept {
  if (size >= 16 && size <= 32) [[likely]]
    return bits_of((load_vector(a) == load_vector(b)) &
                   (load_vector(a + size - 16) == load_vector(b + size - 16))) == 0xffff;
  if (size >= 8 && size < 16)
    return equal_words<std::uint64_t>(a + size - 8, b + size - 8) &&
           equal_words<std::uint64_t>(a, b);
  if (size < 4)
    return size == 0 || (a[0] == b[0] && a[size / 2] == b[size / 2] && a[size - 1] == b[size - 1]);
  if (size < 8)
    return equal_words<std::uint32_t>(a, b) &&
           equal_words<std::uint32_t>(a + size - 4, b + size - 4);
  // Texts that differ, such as subjects in turn, mostly do at their end.
  if (!equal_words<std::uint64_t>(a + size - 8, b + size - 8)) return false;
  for (std::size_t at = 0; at + 8 < size; at += 8)
    if (!equal_words<std::uint64_t>(a + at, b + at)) return false;
  return true;
}

[[nodiscard]] inline bool equal_texts(std::string_view a, std::string_view b) noexcept {
  return a.size() == b.size() && equal_texts(a.data(), b.data(), a.size());
}

/// Copies a text and a blank. returns: the position behind the blank.
inline char* copy_argument(char* out, std::string_view text) noexcept {
  out = copy_short(out, text.data(), text.size());
  *out = ' ';
  return out + 1;
}

}  // namespace wirebird::protocol
