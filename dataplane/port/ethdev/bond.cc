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

// IEEE 802.1AX: Fast_Periodic_Time and Short_Timeout_Time.
constexpr std::uint32_t lacp_fast_period_ms = 1000;
constexpr std::uint32_t lacp_short_timeout_ms = 3000;

/// A transmit callback of each member. The bonding driver sends an LACPDU as a burst of its own.
std::uint16_t ask_for_short_timeout(std::uint16_t, std::uint16_t, rte_mbuf** packets,
                                    std::uint16_t count, void*) {
  if (count != 1 || packets[0]->data_len < sizeof(lacpdu_header)) return count;
  auto* const header = rte_pktmbuf_mtod(packets[0], lacpdu_header*);
  if (header->eth_hdr.ether_type == rte_cpu_to_be_16(RTE_ETHER_TYPE_SLOW) &&
      header->lacpdu.subtype == SLOW_SUBTYPE_LACP)
    header->lacpdu.actor.state |= STATE_LACP_SHORT_TIMEOUT;
  return count;
}

}  // namespace

std::optional<std::uint16_t> make_bond(bond_mode mode, std::span<const ethdev> members) {
  const bool is_lacp = mode == bond_mode::lacp;
  const auto node = static_cast<std::uint8_t>(std::max(rte_eth_dev_socket_id(members[0].id), 0));
  const int bond_port =
      rte_eth_bond_create(unused_device_name("net_bonding").c_str(),
                          is_lacp ? BONDING_MODE_8023AD : BONDING_MODE_ACTIVE_BACKUP, node);
  if (bond_port < 0) return std::nullopt;
  const auto bond = static_cast<std::uint16_t>(bond_port);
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

// The bonding driver has no setting for its own timeout flag and always applies the long timeout.
// So the flag is set in each outgoing LACPDU, and the long timeout is shortened.
bool use_fast_lacp(std::uint16_t bond, std::span<const ethdev> members, std::uint16_t queues) {
  for (const ethdev& each : members)
    for (std::uint16_t queue = 0; queue < queues; ++queue)
      if (rte_eth_add_tx_callback(each.id, queue, ask_for_short_timeout, nullptr) == nullptr)
        return false;
  rte_eth_bond_8023ad_conf timers{};
  if (rte_eth_bond_8023ad_conf_get(bond, &timers) != 0) return false;
  timers.long_timeout_ms = lacp_short_timeout_ms;
  timers.short_timeout_ms = lacp_short_timeout_ms - 1;  // the driver refuses equal timeouts
  timers.slow_periodic_ms = lacp_fast_period_ms;        // a partner that returns is found at once
  return rte_eth_bond_8023ad_setup(bond, &timers) == 0;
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
