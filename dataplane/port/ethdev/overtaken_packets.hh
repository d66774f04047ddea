#pragma once

#include "dataplane/base/packet_queue.hh"
#include "dataplane/port/counters.hh"

#include <array>
#include <cstdint>
#include <span>

struct rte_mbuf;

namespace wirebird::port {

/// A bond spreads a burst over its members, so it may send a packet and return an earlier one of
/// another connection. Such packets wait here, and leave before any other of their queue.
class overtaken_packets {
 public:
  [[nodiscard]] bool empty() const noexcept { return count_ == 0; }
  /// Takes over the packets of `unsent` that lie before a sent one in `offered`.
  /// requires: empty(), and a packet was sent. returns: how many from the front are sent or kept.
  [[nodiscard]] std::uint16_t keep(std::span<rte_mbuf* const> offered,
                                   std::span<rte_mbuf* const> unsent) noexcept;
  /// Offers them again. It drops them once their member has been full for a tenth of a second, so
  /// that the other members can go on. returns: empty(). requires: !empty().
  bool send(std::uint16_t device, std::uint16_t queue, counters&) noexcept;
  void drop() noexcept;

 private:
  std::array<rte_mbuf*, burst_frames> packets_{};
  std::uint16_t count_ = 0;
  std::uint32_t attempts_ = 0;
  std::uint64_t deadline_ = 0;  ///< in timer cycles
};

}  // namespace wirebird::port
