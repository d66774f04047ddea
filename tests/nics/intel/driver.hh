#pragma once

#include "tests/nics/intel/hardware.hh"

#include <cstdint>
#include <span>
#include <string_view>

#include <rte_ethdev.h>

namespace wirebird::fake::intel {

struct driver_entry;

/// The rings of one of DPDK's drivers for Intel NICs, linked from its static library. The driver
/// sets them up, chooses its burst functions and empties them at the end. It has never probed a
/// device: its registers are plain memory. There can be one in a process.
class driver {
 public:
  /// `name`: as in rte_eth_dev_info. It ends the process if there is no such driver.
  driver(std::string_view name, const rte_eth_conf&, std::uint16_t mtu, std::uint16_t queues);

  // These three return a negative errno, or 0.
  [[nodiscard]] int set_up_receive(std::uint16_t queue, std::uint16_t size, const rte_eth_rxconf&,
                                   rte_mempool&, ring_place& made);
  [[nodiscard]] int set_up_send(std::uint16_t queue, std::uint16_t size, const rte_eth_txconf&,
                                ring_place& made);
  [[nodiscard]] int start();
  void stop();

  /// Whether the registers tell the started device to drop a frame for which this ring has no room.
  [[nodiscard]] bool drops_when_full(std::uint16_t queue) const;

  [[nodiscard]] std::uint16_t receive(std::size_t queue, std::span<rte_mbuf*>) const;
  [[nodiscard]] std::uint16_t prepare(std::size_t queue, std::span<rte_mbuf*>) const;
  [[nodiscard]] std::uint16_t send(std::size_t queue, std::span<rte_mbuf*>) const;
  [[nodiscard]] int clean_up(std::size_t queue, std::uint32_t packets_max) const;

 private:
  const driver_entry& entry_;
};

}  // namespace wirebird::fake::intel
