#pragma once

#include "dataplane/port/device/hardware.hh"
#include "dataplane/port/eal.hh"
#include "dataplane/port/frame_pool_dpdk.hh"
#include "dataplane/port/port.hh"

#include <cstddef>
#include <cstdint>

namespace wirebird::port {

/// DPDK's memory besides the frames.
[[nodiscard]] std::size_t driver_bytes(nic_kind) noexcept;

/// The frame pool of each worker.
[[nodiscard]] frame_pool_dpdk::shape shape_of_pool(const port_options&, std::uint32_t mtu);
/// As far as it is known before the device has been asked for its own MTU.
[[nodiscard]] frame_pool_dpdk::shape shape_of_pool(const port_options&);

/// The NUMA node for a worker's frames; -1: any.
[[nodiscard]] int node_of(const port_options&, unsigned worker) noexcept;
/// Adds the memory, the devices and the settings that one port needs of DPDK.
void add_requirements(const port_options&, const hardware_survey&, eal_options&);

}  // namespace wirebird::port
