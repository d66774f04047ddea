#pragma once

#include "dataplane/base/check.hh"

#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace wirebird::port::vhost {

/// The bytes in a virtio send ring that the back end has not taken. DPDK's driver does not report
/// them, but the ring's used index counts the packets that are done.
class send_backlog {
 public:
  /// requires: the ring has not been used yet; `entries` is a power of two.
  send_backlog(const std::uint16_t& used_index, std::size_t entries)
      : used_index_(&used_index), begins_(entries) {
    WIREBIRD_ASSERT(std::has_single_bit(entries));
  }

  void on_sent(std::uint32_t packet_bytes) noexcept {
    begins_[packets_++ & (begins_.size() - 1)] = sent_bytes_;
    sent_bytes_ += packet_bytes;
  }
  [[nodiscard]] std::size_t bytes() const noexcept {
    const std::uint16_t used = __atomic_load_n(used_index_, __ATOMIC_RELAXED);
    return used == packets_ ? 0 : sent_bytes_ - begins_[used & (begins_.size() - 1)];
  }

 private:
  const std::uint16_t* used_index_;
  std::vector<std::uint32_t> begins_;  ///< sent_bytes_ before each packet
  std::uint32_t sent_bytes_ = 0;       // these two wrap around
  std::uint16_t packets_ = 0;
};

}  // namespace wirebird::port::vhost
