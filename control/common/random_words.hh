#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

namespace wirebird::control {

/// Numbers that peers cannot predict, with one system call for many. One thread.
class random_words {
 public:
  /// returns: never 0.
  [[nodiscard]] std::uint64_t next() noexcept {
    if (left_ == 0) {
      arc4random_buf(words_.data(), sizeof words_);
      left_ = words_.size();
    }
    const std::uint64_t word = words_[--left_];
    return word != 0 ? word : 1;
  }

 private:
  std::array<std::uint64_t, 512> words_{};
  std::size_t left_ = 0;
};

/// Appends 16 lower-case hexadecimal digits.
inline void append_hex(std::string& text, std::uint64_t word) {
  std::array<char, 16> digits;
  for (std::size_t i = digits.size(); i-- > 0; word >>= 4)
    digits[i] = "0123456789abcdef"[word & 15];
  text.append(digits.data(), digits.size());
}

}  // namespace wirebird::control
