#pragma once

#include "dataplane/base/time.hh"

#include <cstdint>
#include <vector>

namespace wirebird::simulator {

/// A cache line that moves to one core at a time. The simulator runs whole iterations one after
/// another, so requests do not arrive in the order of their times. Each takes the first free slot.
class contended_line {
 public:
  explicit contended_line(duration transfer) : transfer_(transfer) {}

  /// returns: how long a core that asks at this time waits before its transfer begins.
  [[nodiscard]] duration acquire(instant time) {
    const auto wanted = static_cast<std::uint64_t>(time.time_since_epoch() / transfer_);
    std::uint64_t slot = wanted;
    while (taken_[slot % slots] == slot) ++slot;
    taken_[slot % slots] = slot;
    return static_cast<duration::rep>(slot - wanted) * transfer_;
  }

 private:
  /// They span a long iteration if a transfer takes 50 ns or more.
  static constexpr std::size_t slots = 16'384;

  duration transfer_;
  std::vector<std::uint64_t> taken_ = std::vector<std::uint64_t>(slots, UINT64_MAX);
};

}  // namespace wirebird::simulator
