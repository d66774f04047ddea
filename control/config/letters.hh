#pragma once

namespace wirebird::config {

// Of ASCII alone, whatever the locale.

constexpr bool is_digit(char one) noexcept {
  return one >= '0' && one <= '9';
}

constexpr char lower(char one) noexcept {
  return one >= 'A' && one <= 'Z' ? static_cast<char>(one - 'A' + 'a') : one;
}

}  // namespace wirebird::config
