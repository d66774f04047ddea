#pragma once

#include "dataplane/port/ethdev/ethdev_queue.hh"
#include "dataplane/port/nic_spec.hh"

#include <cstddef>

#include <rte_ethdev.h>

/// Where the rings of a queue pair differ from the driver's defaults, and how a queue learns that
/// the NIC has sent its buffers. `device` describes the port that we use, which may be a bond.
namespace wirebird::port {

[[nodiscard]] rte_eth_rxconf receive_ring_settings(const rte_eth_dev_info& device, const nic_spec&,
                                                   std::size_t queues) noexcept;

[[nodiscard]] rte_eth_txconf send_ring_settings(const rte_eth_dev_info& device,
                                                const rte_eth_conf& granted) noexcept;

/// returns: the function that frees the sent buffers of a ring with send_ring_settings().
[[nodiscard]] ethdev_queue::cleanup_function cleanup_of(const rte_eth_dev_info& device) noexcept;

}  // namespace wirebird::port
