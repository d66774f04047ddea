#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

namespace wirebird::broker {

/// A set of routes by their numbers, which are the same on all workers.
class route_set {
 public:
  static constexpr std::size_t capacity = 128;

  [[nodiscard]] bool empty() const noexcept { return (words_[0] | words_[1]) == 0; }
  [[nodiscard]] std::size_t size() const noexcept {
    return static_cast<std::size_t>(std::popcount(words_[0])) +
           static_cast<std::size_t>(std::popcount(words_[1]));
  }
  [[nodiscard]] bool contains(unsigned route) const noexcept {
    return (words_[route / 64] & bit_of(route)) != 0;
  }
  void add(unsigned route) noexcept { words_[route / 64] |= bit_of(route); }
  void add(const route_set& more) noexcept {
    words_[0] |= more.words_[0];
    words_[1] |= more.words_[1];
  }
  void remove(unsigned route) noexcept { words_[route / 64] &= ~bit_of(route); }

  /// Calls `visit(unsigned route)` for each member.
  template <typename Visitor>
  void for_each(const Visitor& visit) const {
    std::uint64_t left = words_[0];
    for (unsigned base = 0;; base = 64) {
      for (; left != 0; left &= left - 1)
        visit(base + static_cast<unsigned>(std::countr_zero(left)));
      left = words_[1];
      if (left == 0 || base != 0) return;
    }
  }

 private:
  [[nodiscard]] static std::uint64_t bit_of(unsigned route) noexcept {
    return std::uint64_t{1} << route % 64;
  }

  std::array<std::uint64_t, 2> words_{};
};

}  // namespace wirebird::broker
