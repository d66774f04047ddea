#pragma once

#include "dataplane/port/ethdev/ethdev.hh"
#include "dataplane/port/nic_spec.hh"
#include "dataplane/port/offload/offload_limits.hh"

#include <span>

namespace wirebird::port {

/// Adds the offloads that we use, as far as the device has them and they work on all its members.
/// Main thread, at start-up.
void choose_offloads(rte_eth_conf& wanted, rte_eth_dev_info device, std::span<const ethdev> members,
                     const nic_spec&);

/// The limits that hold for all of `devices`, which have been started with `granted`. It tries
/// packets from `pool` on the drivers, because they do not report what they refuse for IPv6.
[[nodiscard]] offload_limits limits_of(std::span<const ethdev> devices, const rte_eth_conf& granted,
                                       const nic_spec&, std::size_t send_ring, rte_mempool& pool);

}  // namespace wirebird::port
