#pragma once

#include "dataplane/base/frame.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/result.hh"
#include "dataplane/port/own_traffic.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

namespace wirebird::port {

/// Copies of the packets that both we and the kernel need (own_traffic), such as those of ARP. An
/// XDP program gives a packet to only one of them.
///
/// Opened on the main thread, then used by one worker's. The kernel writes the copies into memory
/// that both share, so a look at it costs no system call. It drops copies while 256 wait.
class arp_copies {
 public:
  /// `interface`: its index. Errors: no rights (CAP_NET_RAW).
  [[nodiscard]] static result<std::unique_ptr<arp_copies>> open(unsigned interface,
                                                                const own_traffic&);
  ~arp_copies();
  arp_copies(const arp_copies&) = delete;
  arp_copies& operator=(const arp_copies&) = delete;

  /// Readable while a copy waits.
  [[nodiscard]] int descriptor() const noexcept { return descriptor_.get(); }
  /// Fills `into` from its front with frames of the pool. returns: how many; the rest of the copies
  /// waits.
  [[nodiscard]] std::size_t receive(std::span<frame> into, frame_pool& pool) noexcept;

 private:
  explicit arp_copies(int descriptor) noexcept : descriptor_(descriptor) {}
  /// returns: errno, or 0.
  [[nodiscard]] int share_memory() noexcept;

  owned_descriptor descriptor_;
  std::uint8_t* ring_ = nullptr;
  std::size_t next_ = 0;
};

}  // namespace wirebird::port
