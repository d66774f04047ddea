#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

namespace wirebird::client {

/// A FIFO of contiguous bytes. It keeps its memory, so it allocates only for a new maximum.
class byte_queue {
 public:
  [[nodiscard]] std::string_view view() const noexcept { return {bytes_.get() + begin_, size()}; }
  [[nodiscard]] std::size_t size() const noexcept { return end_ - begin_; }
  [[nodiscard]] bool empty() const noexcept { return begin_ == end_; }

  /// The removed bytes stay valid until the next reserve() or append().
  void consume(std::size_t count) noexcept {
    begin_ += count;
    if (empty()) begin_ = end_ = 0;
  }
  /// returns: at least `count` bytes at the back, which commit() adds.
  [[nodiscard]] std::span<char> reserve(std::size_t count) {
    if (capacity_ - end_ < count) make_space(count);
    return {bytes_.get() + end_, capacity_ - end_};
  }
  void commit(std::size_t count) noexcept { end_ += count; }
  void append(std::string_view bytes) {
    commit(bytes.copy(reserve(bytes.size()).data(), bytes.size()));
  }

 private:
  /// Leaves as many bytes free as it has moved, so that each byte moves once on average.
  [[gnu::noinline]] void make_space(std::size_t count) {
    const std::string_view kept = view();
    std::unique_ptr<char[]> previous;
    if (const std::size_t needed = 2 * kept.size() + count; needed > capacity_) {
      previous = std::exchange(bytes_, std::make_unique_for_overwrite<char[]>(2 * needed));
      capacity_ = 2 * needed;
    }
    std::copy(kept.begin(), kept.end(), bytes_.get());
    begin_ = 0;
    end_ = kept.size();
  }

  std::unique_ptr<char[]> bytes_;
  std::size_t capacity_ = 0, begin_ = 0, end_ = 0;
};

}  // namespace wirebird::client
