#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::protocol {

inline constexpr std::string_view hex_lower_case = "0123456789abcdef";
inline constexpr std::string_view hex_upper_case = "0123456789ABCDEF";

/// returns: the digit for the lowest four bits.
[[nodiscard]] constexpr char hex_digit_of(std::uint64_t value,
                                          std::string_view alphabet = hex_lower_case) noexcept {
  return alphabet[value % 16];
}

/// returns: two digits for each byte.
[[nodiscard]] inline std::string to_hex(std::string_view bytes,
                                        std::string_view alphabet = hex_lower_case) {
  std::string text;
  for (const char each : bytes) {
    const unsigned byte = static_cast<unsigned char>(each);
    text += {hex_digit_of(byte / 16, alphabet), hex_digit_of(byte, alphabet)};
  }
  return text;
}

}  // namespace wirebird::protocol
