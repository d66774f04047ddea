// Short texts that are written and compared in words of fixed number, without a branch.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace wirebird::load {

template <std::size_t Width>
class padded_text {
 public:
  static_assert(Width % 8 == 0 && Width <= 32);

  padded_text() = default;
  /// requires: text.size() < Width.
  explicit padded_text(std::string_view text) {
    bytes_.back() = static_cast<char>(text.copy(bytes_.data(), Width - 1));
  }
  [[nodiscard]] const char* data() const { return bytes_.data(); }
  [[nodiscard]] std::size_t size() const { return static_cast<unsigned char>(bytes_.back()); }

 private:
  std::array<char, Width> bytes_{};  ///< the last one is the length
};

/// Appends texts, and overwrites as many bytes as their padding has.
struct text_writer {
  char* at;

  template <std::size_t Width>
  void add(const padded_text<Width>& text) {
    const std::size_t size = text.size();
    std::memcpy(at, text.data(), Width);
    at += size;
  }
  void add(std::string_view text) { at += text.copy(at, text.size()); }
};

/// Compares where text_writer writes, and reads as far.
struct text_comparer {
  const char* at;
  std::uint64_t difference = 0;

  template <std::size_t Width>
  void add(const padded_text<Width>& text) {
    static constexpr std::array<std::int64_t, 8> ones_then_zeros{-1, -1, -1, -1};
    const char* const mask =
        reinterpret_cast<const char*>(ones_then_zeros.data()) + 32 - text.size();
    for (std::size_t i = 0; i < Width; i += 8)
      difference |= (word_at(at + i) ^ word_at(text.data() + i)) & word_at(mask + i);
    at += text.size();
  }
  void add(std::string_view text) {
    difference |= std::memcmp(at, text.data(), text.size()) != 0;
    at += text.size();
  }

 private:
  static std::uint64_t word_at(const char* place) {
    std::uint64_t word = 0;
    std::memcpy(&word, place, sizeof word);
    return word;
  }
};

}  // namespace wirebird::load
