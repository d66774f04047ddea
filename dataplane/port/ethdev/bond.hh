#pragma once

#include "dataplane/port/ethdev/ethdev.hh"
#include "dataplane/port/nic_spec.hh"

#include <cstdint>
#include <optional>
#include <span>

namespace wirebird::port {

/// Makes one port of several with DPDK's bonding driver, which then configures and starts them. It
/// changes between them on DPDK's interrupt thread. LACP's packets leave with the workers' bursts,
/// so those must come at least every 100 ms. Main thread.
/// returns: the new port; nothing if the driver refuses, with the reason in DPDK's log.
[[nodiscard]] std::optional<std::uint16_t> make_bond(bond_mode, std::span<const ethdev> members);

/// Lets a started bond pass broadcast and multicast frames. The members' filters are not enough:
/// with LACP the bonding driver drops both kinds itself, and with active-backup it overwrites the
/// all-multicast mode of the member that takes over. returns: false if the driver drops them.
[[nodiscard]] bool pass_multicast(std::uint16_t bond, bond_mode);

/// Asks the partner of a started LACP bond for an LACPDU every second, and stops using a member
/// after 3 s without one. requires: no burst has been sent. returns: false if DPDK refuses.
[[nodiscard]] bool use_fast_lacp(std::uint16_t bond, std::span<const ethdev> members,
                                 std::uint16_t queues);

/// Takes a member out of a running bond. Its port stays open, because a worker may be inside a
/// burst on it. returns: false if the driver refuses.
[[nodiscard]] bool remove_from_bond(std::uint16_t bond, const ethdev& member);

/// Whether the bond sends through this member now.
[[nodiscard]] bool is_active_member(std::uint16_t bond, bond_mode, const ethdev& member);

}  // namespace wirebird::port
