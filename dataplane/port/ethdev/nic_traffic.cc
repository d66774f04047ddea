// Directs our traffic to the queues of a started device: filters, flow rules, RSS and XDP.
#include "dataplane/port/device/interface_facts.hh"
#include "dataplane/port/ethdev/bond.hh"
#include "dataplane/port/ethdev/multicast.hh"
#include "dataplane/port/ethdev/nic.hh"

#include <algorithm>
#include <utility>

#include <rte_ethdev.h>

namespace wirebird::port {

/// netvsc uses the port that has its own MAC address, and runs without one, too.
void nic::describe_vf() {
  const std::string slow = shown(spec_) + " runs without accelerated networking, because ";
  if (spec_.pci_addresses.empty()) return facts_.add_notice(slow + "no vf= is given");
  const std::string& name = spec_.pci_addresses.front();
  const auto vf = ethdev::find(name);
  if (!vf) return facts_.add_notice(slow + "no driver of DPDK has taken the VF " + name);
  rte_ether_addr address{};
  if (rte_eth_macaddr_get(vf->id, &address) != 0 ||
      !std::ranges::equal(address.addr_bytes, facts_.mac.octets))
    return facts_.add_notice(slow + "the VF " + name + " has another MAC address");
  facts_.path += ", VF " + name + " with driver " + vf->info.driver_name;
}

/// Tells a started device which packets are ours, and which queue gets them.
std::string nic::direct_traffic(std::uint16_t queues, const rss_key& key) {
  facts_.path = std::string("driver ") + members_.front().info.driver_name;
  if (spec_.kind == nic_kind::vmbus) describe_vf();
  if (spec_.bond != bond_mode::none)
    facts_.path += spec_.bond == bond_mode::lacp ? ", LACP bond" : ", active-backup bond";
  if (isolation_ != nullptr) {
    facts_.path += ", beside " + spec_.kernel_interface;
    if (const std::string fault = isolation_->take_addresses(queues, key); !fault.empty())
      return shown(spec_) + " refuses a flow rule: " + fault;
    if (queues > 1 && queues == workers_) facts_.rss = layout_of_flow_rules(device_, queues, key);
    return copy_arp_from(spec_.kernel_interface);
  }
  if (granted_.rxmode.mq_mode == RTE_ETH_MQ_RX_RSS) {
    const spread done = spread_over_queues(device_, queues, workers_, key);
    facts_.rss = done.layout;
    if (spec_.bond != bond_mode::none || !members_.front().quirks.updates_rss_live)
      facts_.rss.is_writable = false;
    if (!done.fault.empty())
      facts_.add_notice(shown(spec_) + ": " + done.fault +
                        "; connections reach their worker by another");
  }
  // Before the VLAN, because bnxt's filter for it takes the address that the member has then.
  if (spec_.bond != bond_mode::none)
    for (const std::string& member :
         receive_unicast(device_, spec_.bond, members_, queues, facts_.mac))
      facts_.add_notice(member +
                        " refuses both the bond's MAC address and promiscuous mode, so clients on "
                        "its link cannot connect; if it is a VF, let its PF trust it");
  // A NIC without a filter passes every VLAN; virtio passes none that it was not told of. The PF of
  // a VF may refuse the filter because it has put the VF into that VLAN itself.
  if ((granted_.rxmode.offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER) != 0 &&
      rte_eth_dev_vlan_filter(device_, spec_.vlan, 1) != 0)
    return shown(spec_) + " refuses to receive VLAN " + std::to_string(spec_.vlan) +
           "; if its host or PF tags the frames, leave out vlan=";
  const bool needs_multicast = spec_.is_hardware() && (ours_.has_ipv6() || !spec_.host.empty());
  if ((spec_.bond == bond_mode::lacp || (spec_.bond != bond_mode::none && needs_multicast)) &&
      !pass_multicast(device_, spec_.bond))
    facts_.add_notice(shown(spec_) +
                      " receives no ARP requests, because its members refuse both all-multicast "
                      "and promiscuous mode: use bond=active-backup");
  if (needs_multicast)
    for (const ethdev& each : members_)
      if (!receive_multicast(each, ours_, facts_.mac))
        facts_.add_notice(each.name + " passes no multicast, so IPv6 neighbours cannot find us");
  return {};
}

std::string nic::take_over_xdp(const xdp_descriptors& earlier) {
  auto taken = xdp_device::take_over(spec_, ours_, own_xdp_descriptors(earlier),
                                     frame_bytes(spec_, facts_.capabilities.mtu), facts_);
  if (!taken) return taken.error();
  xdp_ = std::move(*taken);
  return copy_arp_from(spec_.name);
}

std::string nic::copy_arp_from(const std::string& interface) {
  const auto found = facts_of_interface(interface);
  auto copies = arp_copies::open(found ? found->index : 0, ours_);
  if (!copies) return shown(spec_) + ": " + copies.error();
  arp_ = std::move(*copies);
  return {};
}

}  // namespace wirebird::port
