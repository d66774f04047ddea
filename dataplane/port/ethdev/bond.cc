#include "dataplane/port/ethdev/bond.hh"

#include <algorithm>

#include <rte_eth_bond.h>
#include <rte_eth_bond_8023ad.h>
#include <rte_version.h>

namespace wirebird::port {

namespace {

#if RTE_VERSION >= RTE_VERSION_NUM(23, 11, 0, 0)
using lacp_member_info = struct rte_eth_bond_8023ad_member_info;
constexpr auto add_bond_member = rte_eth_bond_member_add;
constexpr auto remove_bond_member = rte_eth_bond_member_remove;
constexpr auto read_lacp_member = rte_eth_bond_8023ad_member_info;
#else
using lacp_member_info = struct rte_eth_bond_8023ad_slave_info;
constexpr auto add_bond_member = rte_eth_bond_slave_add;
constexpr auto remove_bond_member = rte_eth_bond_slave_remove;
constexpr auto read_lacp_member = rte_eth_bond_8023ad_slave_info;
#endif

}  // namespace

std::optional<std::uint16_t> make_bond(bond_mode mode, std::span<const ethdev> members) {
  const bool is_lacp = mode == bond_mode::lacp;
  const auto node = static_cast<std::uint8_t>(std::max(rte_eth_dev_socket_id(members[0].id), 0));
  const int made =
      rte_eth_bond_create(unused_device_name("net_bonding").c_str(),
                          is_lacp ? BONDING_MODE_8023AD : BONDING_MODE_ACTIVE_BACKUP, node);
  if (made < 0) return std::nullopt;
  const auto bond = static_cast<std::uint16_t>(made);
  const auto add = [bond](const ethdev& each) { return add_bond_member(bond, each.id) == 0; };
  // By addresses and ports, so that the clients behind one router use all links.
  if (std::ranges::all_of(members, add) &&
      (!is_lacp || rte_eth_bond_xmit_policy_set(bond, BALANCE_XMIT_POLICY_LAYER34) == 0))
    return bond;
  rte_eth_dev_close(bond);
  return std::nullopt;
}

bool pass_multicast(std::uint16_t bond, bond_mode mode) {
  // Each call fails if no member supports the mode.
  return rte_eth_allmulticast_enable(bond) == 0 || mode != bond_mode::lacp ||
         rte_eth_promiscuous_enable(bond) == 0;
}

bool remove_from_bond(std::uint16_t bond, const ethdev& member) {
  return remove_bond_member(bond, member.id) == 0;
}

bool is_active_member(std::uint16_t bond, bond_mode mode, const ethdev& member) {
  if (mode != bond_mode::lacp) return rte_eth_bond_primary_get(bond) == member.id;
  lacp_member_info state{};
  return read_lacp_member(bond, member.id, &state) == 0 &&
         (state.actor_state & STATE_DISTRIBUTING) != 0;
}

}  // namespace wirebird::port
