#pragma once

#include "protocol/byte_vector.hh"

#include <bit>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace wirebird::protocol {

/// returns: the first blank or control character from `at` on, or else `end`.
[[nodiscard]] inline const char* find_gap(const char* at, const char* end) noexcept {
  for (; end - at >= vector_bytes; at += vector_bytes)
    if (const unsigned gaps = bits_of(load_vector(at) <= ' '))
      return at + static_cast<unsigned>(std::countr_zero(gaps));
  while (at != end && static_cast<unsigned char>(*at) > ' ') ++at;
  return at;
}

/// Whether one of the bytes of a word at `at` is a blank or a control character.
template <typename Word>
[[nodiscard]] inline bool has_gap_in_word(const char* at) noexcept {
  constexpr Word ones = static_cast<Word>(~Word{0}) / 0xff;
  Word bytes = 0;
  std::memcpy(&bytes, at, sizeof bytes);
  return ((bytes - ones * (' ' + 1)) & ~bytes & ones * 0x80) != 0;
}

/// Whether the text has a blank or a control character. The last word may overlap the one before.
[[nodiscard]] inline bool has_gap(std::string_view text) noexcept {
  const char* at = text.data();
  const char* const end = at + text.size();
  if (text.size() >= 8) {
    for (; end - at > 8; at += 8)
      if (has_gap_in_word<std::uint64_t>(at)) return true;
    return has_gap_in_word<std::uint64_t>(end - 8);
  }
  if (text.size() >= 4)
    return has_gap_in_word<std::uint32_t>(at) || has_gap_in_word<std::uint32_t>(end - 4);
  while (at != end && static_cast<unsigned char>(*at) > ' ') ++at;
  return at != end;
}

}  // namespace wirebird::protocol
