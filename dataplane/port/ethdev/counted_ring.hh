#pragma once

#include "dataplane/base/ring_queue.hh"

#include <cstdint>
#include <span>

struct rte_mbuf;

namespace wirebird::port {

/// Counts the free descriptors of a send ring whose driver discards a chain that does not fit, and
/// offers it only packets that do. No call reports that number, so this holds a second reference
/// to the first mbuf of each packet, which shows when the driver has freed the packet.
///
/// The driver must use one descriptor for each mbuf, and free packets in order, on the worker's
/// thread. This object must end before the pool.
class counted_ring {
 public:
  explicit counted_ring(std::uint16_t descriptors) noexcept : free_(descriptors) {}
  counted_ring(const counted_ring&) = delete;
  counted_ring& operator=(const counted_ring&) = delete;
  ~counted_ring();

  /// As rte_eth_tx_burst().
  [[nodiscard]] std::uint16_t send(std::uint16_t device, std::uint16_t queue,
                                   std::span<rte_mbuf*> packets) noexcept;

 private:
  void collect_completed() noexcept;

  ring_queue<rte_mbuf*> in_flight_;
  std::uint32_t free_;
};

}  // namespace wirebird::port
