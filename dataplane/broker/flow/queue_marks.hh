#pragma once

#include "dataplane/base/check.hh"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace wirebird::broker {

/// Remembers for each key, such as a publisher, how far a queue has to advance until the latest
/// message with that key has left. The memory is fixed, and is only taken by the first set().
///
/// Invariant: of() is never less than the last mark of its key. It can be more, because keys share
/// slots. A caller then keeps an order that it could have given up.
class queue_marks {
 public:
  /// requires: no earlier mark is larger.
  void set(std::uint64_t key, std::uint64_t mark) {
    if (slots_.empty()) slots_.resize(slot_count);
    std::uint64_t& slot = slots_[key % slot_count];
    WIREBIRD_ASSERT(slot <= mark);
    slot = mark;
  }
  /// returns: 0 if no mark was set in the key's slot.
  [[nodiscard]] std::uint64_t of(std::uint64_t key) const noexcept {
    return slots_.empty() ? 0 : slots_[key % slot_count];
  }

 private:
  /// A prime, so that identifiers with a common stride use all slots.
  static constexpr std::size_t slot_count = 1021;

  std::vector<std::uint64_t> slots_;
};

}  // namespace wirebird::broker
