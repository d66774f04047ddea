#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <unordered_map>

namespace wirebird::broker {

/// Remembers for each key, such as a publisher, how far a queue has to advance until the latest
/// message with that key has left.
///
/// Invariants: there are at most keys_max keys. A mark is forgotten only after the queue has
/// reached it.
class queue_marks {
 public:
  static constexpr std::size_t keys_max = std::size_t{16} * 1024;

  /// `reached`: the position of the queue's front. returns: false if there are too many keys.
  bool set(std::uint64_t key, std::uint64_t mark, std::uint64_t reached) {
    // A sweep visits all keys, so it happens once in as many calls.
    if (++calls_since_sweep_ > std::max(marks_.size(), calls_between_sweeps_min)) {
      std::erase_if(marks_, [reached](const auto& each) { return each.second <= reached; });
      calls_since_sweep_ = 0;
    }
    if (marks_.size() >= keys_max && !marks_.contains(key)) return false;
    marks_[key] = mark;
    return true;
  }
  /// returns: 0 if the key has no mark.
  [[nodiscard]] std::uint64_t of(std::uint64_t key) const noexcept {
    const auto found = marks_.find(key);
    return found == marks_.end() ? 0 : found->second;
  }
  [[nodiscard]] bool empty() const noexcept { return marks_.empty(); }
  /// Frees the memory. requires: the queue is empty.
  void clear() noexcept { *this = {}; }

 private:
  static constexpr std::size_t calls_between_sweeps_min = 64;

  std::unordered_map<std::uint64_t, std::uint64_t> marks_;
  std::size_t calls_since_sweep_ = 0;
};

}  // namespace wirebird::broker
