#pragma once

#include "dataplane/base/check.hh"

#include <algorithm>
#include <cstddef>
#include <span>
#include <type_traits>
#include <vector>

namespace wirebird::tcp {

/// Small records about a sliding window, side by side in memory for a binary search. Adding at the
/// back and removing at the front take amortised constant time; a change in the middle is one
/// memmove. Steady traffic does not allocate. Any change invalidates references.
template <typename Record>
class sliding_array {
 public:
  [[nodiscard]] bool empty() const noexcept { return records_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return records_.size() - gone_; }
  [[nodiscard]] std::span<Record> all() noexcept { return std::span(records_).subspan(gone_); }
  [[nodiscard]] Record& operator[](std::size_t index) noexcept {
    debug_check(index < size());
    return records_[gone_ + index];
  }
  [[nodiscard]] const Record& operator[](std::size_t index) const noexcept {
    debug_check(index < size());
    return records_[gone_ + index];
  }
  [[nodiscard]] Record& front() noexcept { return (*this)[0]; }
  [[nodiscard]] const Record& front() const noexcept { return (*this)[0]; }
  [[nodiscard]] Record& back() noexcept { return records_.back(); }

  /// returns: how many records at the front `holds` is true of. requires: it is true of no other.
  template <typename Condition>
  [[nodiscard]] std::size_t count_while(Condition holds) const noexcept {
    const std::span<const Record> live = std::span(records_).subspan(gone_);
    return static_cast<std::size_t>(std::ranges::partition_point(live, holds) - live.begin());
  }

  void push_back(const Record& added) { records_.push_back(added); }
  void insert(std::size_t index, const Record& added) {
    static_assert(std::is_trivially_copyable_v<Record>);
    records_.insert(at(index), added);
  }
  /// Removes [first, last). requires: 0 < first <= last.
  void erase(std::size_t first, std::size_t last) noexcept { records_.erase(at(first), at(last)); }
  void pop_front() noexcept {
    debug_check(!empty());
    ++gone_;
    if (gone_ < size()) return;
    records_.erase(records_.begin(), at(0));
    gone_ = 0;
  }
  /// Gives the memory back if it has room for more than `most` records.
  void clear(std::size_t most) noexcept {
    if (records_.capacity() > most) std::vector<Record>().swap(records_);
    records_.clear();
    gone_ = 0;
  }

 private:
  [[nodiscard]] auto at(std::size_t index) noexcept {
    return records_.begin() + static_cast<std::ptrdiff_t>(gone_ + index);
  }

  std::vector<Record> records_;
  std::size_t gone_ = 0;  ///< records at the front that were popped
};

}  // namespace wirebird::tcp
