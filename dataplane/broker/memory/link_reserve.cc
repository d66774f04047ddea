#include "dataplane/broker/memory/link_reserve.hh"

#include "dataplane/broker/memory/heap_rules.hh"

namespace wirebird::broker {

std::size_t link_reserve::bytes_beside(std::size_t held_bytes,
                                       std::size_t used_bytes) const noexcept {
  // About 80 subscriptions, which an ordinary client may have even beside a leak.
  constexpr std::size_t small_client_bytes = std::size_t{32} * 1024;
  // Subjects that take less of the heap, such as those that many clients share, fit on any peer.
  constexpr std::size_t harmless_subjects_divisor = 16;
  // A client with a smaller part of all subscriptions is one of many, such as a device.
  constexpr std::size_t large_client_divisor = 64;
  const std::size_t subjects = totals_.subject_bytes.load(std::memory_order_relaxed);
  if (held_bytes <= small_client_bytes || subjects <= used_bytes / harmless_subjects_divisor)
    return 0;
  if (held_bytes <= totals_.held_bytes.load(std::memory_order_relaxed) / large_client_divisor)
    return small_reserve_of(used_bytes);
  // An equal peer may send as many subjects as this server has, and its link then stops there.
  return large_reserve_of(used_bytes) + subjects;
}

}  // namespace wirebird::broker
