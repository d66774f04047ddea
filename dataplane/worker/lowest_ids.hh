#pragma once

#include "dataplane/base/check.hh"
#include "protocol/plane/memory_layout.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace wirebird::worker {

/// Keeps the `first_rows` lowest of the IDs that are added, in logarithmic time for each. On the
/// worker's thread.
///
/// Invariant: the first `size_` IDs are a heap with the highest one in front.
class lowest_ids {
 public:
  void clear() noexcept { size_ = 0; }
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }
  [[nodiscard]] bool is_full() const noexcept { return size_ == ids_.size(); }

  void add(std::uint64_t id) noexcept {
    if (is_full() && id >= ids_.front()) return;
    if (is_full()) static_cast<void>(take_highest());
    ids_[size_++] = id;
    std::ranges::push_heap(std::span(ids_).first(size_));
  }

  /// requires: !empty(), as the next.
  [[nodiscard]] std::uint64_t highest() const noexcept { return ids_.front(); }
  [[nodiscard]] std::uint64_t take_highest() noexcept {
    WIREBIRD_ASSERT(!empty());
    std::ranges::pop_heap(std::span(ids_).first(size_));
    return ids_[--size_];
  }

 private:
  std::array<std::uint64_t, protocol::plane::first_rows> ids_{};
  std::size_t size_ = 0;
};

}  // namespace wirebird::worker
