#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/check.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>

#include <netinet/in.h>

namespace wirebird::port {

/// The TCP ports that are ours on an IPv4 address that the kernel has too. It lies in memory that
/// it does not own, and that the XDP program or the workers read at the same time. Any thread.
///
/// The port of a listener is ours for all peers, and has a bit. The port of a dialled connection is
/// ours only for its peer, because the kernel and its NAT may use the same number for other peers.
/// Such a connection has a slot, which the low bits of its port select:
///
///     | 8 KiB: a bit for each port | 64 KiB: slots with peer address, peer port and our port |
///
/// Invariant: a slot is zero or belongs to one connection, so no two of them share a local port.
class port_set {
 public:
  static constexpr std::size_t slots_at = 65'536 / 8;
  /// A power of two, so that the kernel's verifier sees the bounds, above tcp's ephemeral_ports.
  static constexpr std::size_t slots = 8192;
  static constexpr std::size_t bytes = slots_at + slots * sizeof(std::uint64_t);
  static constexpr std::size_t alignment = alignof(std::uint64_t);

  /// `memory`: port_set::bytes of it, with port_set::alignment; zero is the empty set.
  explicit port_set(std::uint8_t* memory) noexcept : memory_(memory) {}

  /// requires: first <= last.
  void add(std::uint16_t first, std::uint16_t last) noexcept {
    for (unsigned port = first; port <= last; ++port)
      std::atomic_ref(memory_[port / 8])
          .fetch_or(static_cast<std::uint8_t>(1U << port % 8), std::memory_order_relaxed);
  }
  /// Takes the port for one peer. returns: false if another connection has its slot.
  [[nodiscard]] bool claim(std::uint16_t port, const endpoint& peer) const noexcept {
    std::uint64_t free = 0;
    return slot_of(port).compare_exchange_strong(free, key_of(port, peer));
  }
  /// requires: claim() has succeeded with these arguments.
  void release(std::uint16_t port, [[maybe_unused]] const endpoint& peer) const noexcept {
    WIREBIRD_ASSERT(slot_of(port).load() == key_of(port, peer));
    slot_of(port).store(0);
  }
  [[nodiscard]] bool has(std::uint16_t port, const endpoint& peer) const noexcept {
    const unsigned byte = std::atomic_ref(memory_[port / 8]).load(std::memory_order_relaxed);
    return (byte >> port % 8 & 1) != 0 ||
           slot_of(port).load(std::memory_order_relaxed) == key_of(port, peer);
  }

 private:
  /// Each field has the network's byte order, in which the XDP program loads it from a packet.
  [[nodiscard]] static std::uint64_t key_of(std::uint16_t port, const endpoint& peer) noexcept {
    return std::uint64_t{htonl(peer.address.v4())} << 32U | std::uint64_t{htons(peer.port)} << 16U |
           htons(port);
  }
  [[nodiscard]] std::atomic_ref<std::uint64_t> slot_of(std::uint16_t port) const noexcept {
    void* const first = memory_ + slots_at;
    return std::atomic_ref(static_cast<std::uint64_t*>(first)[port % slots]);
  }

  std::uint8_t* memory_;
};

}  // namespace wirebird::port
