// A NIC simulated in memory, below the real ethdev_queue and port_queue.
#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/port/ethdev/ethdev_queue.hh"
#include "dataplane/port/port_queue.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace wirebird::bench {

/// One queue pair. Its burst functions write descriptors, refill and free as a scalar driver does;
/// the caller plays the hardware between the worker's iterations. DPDK must have been started.
class memory_nic {
 public:
  static constexpr std::uint16_t queues_max = 64;

  struct options {
    mac_address mac{};
    bool offloads = true;  ///< checksums in both directions, and TSO
    port::offload_limits limits{};
    /// Frees a sent mbuf only when it reuses the descriptor or is asked to clean up.
    bool frees_late = false;
    std::uint32_t transmit_ring = 1024;  ///< a power of two, 1024 at most
    /// Quirks: the burst ends at a chain longer than this; tx_prepare refuses one longer than that.
    std::uint16_t silent_buffers_max = 0xffff;
    std::uint16_t prepared_buffers_max = 0xffff;
    std::size_t frames = 8192;
    std::uint16_t vlan = 0;
  };
  /// A packet in the transmit ring.
  struct packet {
    std::vector<byte_view> buffers;
    std::uint32_t bytes = 0;
    std::uint16_t mss = 0;  ///< 0: without TSO
    bool wants_ip_checksum = false;
    bool wants_tcp_checksum = false;
  };
  /// What the hardware reports with a received packet.
  struct arrival {
    bool has_bad_checksum = false;
    std::uint16_t stripped_vlan = 0;
  };

  /// DPDK memory that a queue needs.
  [[nodiscard]] static std::size_t memory_bytes(const options&) noexcept;

  /// `memory`: the worker's arena; it outlives this object.
  memory_nic(std::uint16_t index, const options&, arena& memory);
  ~memory_nic();
  memory_nic(const memory_nic&) = delete;
  memory_nic& operator=(const memory_nic&) = delete;

  [[nodiscard]] port::port_queue& queue() noexcept { return *queue_; }

  /// Writes a packet to the receive ring; a long one becomes a chain, as with LRO.
  /// returns: false if the ring is full.
  bool receive(byte_view bytes, const arrival&) noexcept;

  /// Packets that the driver has accepted and the hardware has not completed.
  [[nodiscard]] std::size_t pending() const noexcept;
  /// Describes one of them, the oldest at 0. Its buffers are valid until it is completed.
  void read(std::size_t index, packet& into) const;
  /// Completes the oldest one: the driver may now free its buffers.
  void complete() noexcept;

 private:
  struct rings;

  std::unique_ptr<port::frame_pool_dpdk> pool_;
  port::device_facts facts_;
  std::unique_ptr<port::ethdev_queue> driver_;
  std::unique_ptr<port::port_queue> queue_;
  std::unique_ptr<rings> rings_;
};

}  // namespace wirebird::bench
