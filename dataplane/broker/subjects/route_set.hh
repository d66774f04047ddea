#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace wirebird::broker {

/// A set of routes by their numbers, which are the same on all workers. A new route gets the lowest
/// free number, so the set allocates only on a server with more than 64 routes.
class route_set {
 public:
  static constexpr std::size_t capacity = std::size_t{UINT16_MAX} + 1;

  [[nodiscard]] bool empty() const noexcept { return low_ == 0 && !high_; }
  [[nodiscard]] std::size_t size() const noexcept {
    return static_cast<std::size_t>(std::popcount(low_)) + (high_ ? high_->size() : 0);
  }
  [[nodiscard]] std::size_t heap_bytes() const noexcept {
    return high_ ? sizeof(numbers) + high_->capacity() * sizeof(std::uint16_t) : 0;
  }
  [[nodiscard]] bool contains(unsigned route) const noexcept {
    if (route < low_count) return (low_ & bit_of(route)) != 0;
    return high_ && std::binary_search(high_->begin(), high_->end(), route);
  }
  void add(unsigned route) {
    if (route >= low_count) return add_high(route);
    low_ |= bit_of(route);
  }
  void add(const route_set& more) {
    low_ |= more.low_;
    if (!more.high_) return;
    for (const unsigned route : *more.high_) add_high(route);
  }
  void remove(unsigned route) noexcept {
    if (route < low_count) {
      low_ &= ~bit_of(route);
    } else if (high_) {
      std::erase(*high_, route);
      if (high_->empty()) high_.reset();
    }
  }

  /// Calls `visit(unsigned route)` for each member. requires: `visit` does not change the set.
  template <typename Visitor>
  void for_each(const Visitor& visit) const {
    std::size_t next = 0;
    for (std::uint64_t left = low_; left != 0 || (high_ && next < high_->size()); left &= left - 1)
      visit(left != 0 ? static_cast<unsigned>(std::countr_zero(left)) : unsigned{(*high_)[next++]});
  }

 private:
  using numbers = std::vector<std::uint16_t>;
  static constexpr unsigned low_count = 64;

  [[nodiscard]] static std::uint64_t bit_of(unsigned route) noexcept {
    return std::uint64_t{1} << route;
  }
  [[gnu::noinline]] void add_high(unsigned route) {
    if (!high_) high_ = std::make_unique<numbers>();
    const auto at = std::lower_bound(high_->begin(), high_->end(), route);
    if (at == high_->end() || *at != route) high_->insert(at, static_cast<std::uint16_t>(route));
  }

  std::uint64_t low_ = 0;          ///< one bit for each number below low_count
  std::unique_ptr<numbers> high_;  ///< the other numbers in ascending order; null if there are none
};

}  // namespace wirebird::broker
