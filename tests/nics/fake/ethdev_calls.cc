// DPDK's calls for an Ethernet port. They apply the checks of lib/ethdev in DPDK 24.11, which are
// stricter than those of 22.11, and then do what the profile's driver does.
#include "tests/nics/fake/device.hh"

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>
#include <random>

namespace fake = wirebird::fake;
using fake::interrupt_vectors;
using fake::nic;
using fake::refuse;

namespace {

bool has_fixed_key() {
  return nic().is.has_secret_key || !fake::setting("FAKE_NIC_FIXED_TABLE").empty();
}

int take_key(const rte_eth_rss_conf& hash) {
  if (hash.rss_key == nullptr) return 0;
  if (hash.rss_key_len != nic().is.key_bytes) return refuse("invalid RSS key length");
  if (!has_fixed_key() && !nic().awaits_key)
    std::memcpy(nic().key.data(), hash.rss_key, nic().key.size());
  return 0;
}

/// mlx5 has no calls for RSS while it is isolated: mlx5_dev_ops_isolate.
bool has_rss_calls() {
  return nic().is.has_rss && !nic().is_isolated && !nic().awaits_key;
}

bool has_hash_calls() {
  return has_rss_calls() && nic().is.has_hash_calls;
}

/// lib/ethdev changes neither the key nor the table of a port that is configured without RSS.
bool uses_rss() {
  return nic().conf.rxmode.mq_mode == RTE_ETH_MQ_RX_RSS;
}

bool is_selected(const rte_eth_rss_reta_entry64* groups, std::size_t entry) {
  return (groups[entry / RTE_ETH_RETA_GROUP_SIZE].mask >> entry % RTE_ETH_RETA_GROUP_SIZE & 1) != 0;
}

constexpr std::array statistic_names{"rx_missed_errors", "tx_tso_packets", "rx_lro_packets",
                                     "pps_allowance_exceeded", "rx_missed_errors"};

}  // namespace

extern "C" {

int rte_eth_dev_get_port_by_name(const char* name, uint16_t* port) {
  if (name == nic().vf_name) {
    *port = fake::vf_port_id;
    return 0;
  }
  if (nic().bus_name.empty() || name != nic().bus_name + nic().is.port_suffix) return -ENODEV;
  *port = fake::port_id;
  return 0;
}

uint16_t rte_eth_find_next(uint16_t from) {
  return from <= fake::port_id && !nic().bus_name.empty() ? fake::port_id : RTE_MAX_ETHPORTS;
}

int rte_eth_dev_info_get(uint16_t port, rte_eth_dev_info* info) {
  static const std::uint32_t flags = 0;
  const fake::profile& is = nic().is;
  *info = {};
  info->device = reinterpret_cast<rte_device*>(&nic());
  info->driver_name = port == fake::vf_port_id ? "mlx5_pci" : is.driver;
  info->dev_flags = &flags;
  info->speed_capa = is.speeds;
  info->min_mtu = RTE_ETHER_MIN_MTU;
  info->max_mtu = is.mtu_max;
  info->max_rx_queues = info->max_tx_queues = is.queues_reported;
  info->default_rxconf.rx_free_thresh = is.threshold;
  info->default_txconf.tx_rs_thresh = info->default_txconf.tx_free_thresh = is.threshold;
  info->rx_offload_capa = is.receive_offloads;
  info->tx_offload_capa = is.send_offloads;
  info->max_lro_pkt_size = is.lro_bytes_reported;
  if (is.has_rss) {
    info->flow_type_rss_offloads = RTE_ETH_RSS_IP | RTE_ETH_RSS_TCP;
    info->hash_key_size = is.key_bytes;
    info->reta_size = is.table_entries;
  }
  info->tx_desc_lim = {.nb_max = is.ring_max,
                       .nb_min = is.ring_min,
                       .nb_align = 1,
                       .nb_seg_max = is.chain_reported,
                       .nb_mtu_seg_max = is.segment_chain_reported};
  info->rx_desc_lim = info->tx_desc_lim;
  return 0;
}

int rte_eth_dev_socket_id(uint16_t) {
  return SOCKET_ID_ANY;
}

int rte_eth_macaddr_get(uint16_t port, rte_ether_addr* address) {
  std::ranges::copy(fake::own_mac, std::begin(address->addr_bytes));
  if (port == fake::vf_port_id && fake::setting("FAKE_NIC_VF") == "other") ++address->addr_bytes[5];
  return 0;
}

int rte_eth_dev_configure(uint16_t, uint16_t receive_queues, uint16_t send_queues,
                          const rte_eth_conf* conf) {
  const fake::profile& is = nic().is;
  const bool hashes = conf->rxmode.mq_mode == RTE_ETH_MQ_RX_RSS;
  if (nic().is_started) return -EBUSY;
  if (std::max(receive_queues, send_queues) > is.queues_granted) return refuse("too many queues");
  if (is.needs_power_of_two_queues && !std::has_single_bit(receive_queues))
    return refuse("the number of receive queues is not a power of two");
  if ((conf->link_speeds & ~RTE_ETH_LINK_SPEED_FIXED & ~is.speeds) != 0)
    return refuse("invalid link speeds");
  if (conf->rxmode.mtu > is.mtu_max) return refuse("the MTU is above the device's maximum");
  if ((conf->rxmode.offloads & ~is.receive_offloads) != 0 ||
      (conf->txmode.offloads & ~is.send_offloads) != 0 || (hashes && !is.has_rss))
    return refuse("an offload is not supported");
  if (conf->rxmode.max_lro_pkt_size > is.lro_bytes_reported) return refuse("invalid LRO size");
  nic().key.resize(std::max<std::size_t>(is.key_bytes, 40));
  std::ranges::generate(nic().key, [dice = std::minstd_rand(is.mtu_max)]() mutable {
    return static_cast<std::uint8_t>(dice());
  });
  nic().awaits_key = is.needs_key_call;
  if (const int error = take_key(conf->rx_adv_conf.rss_conf); error != 0) return error;
  nic().conf = *conf;
  if (conf->link_speeds != 0 && is.applies_speed)
    fake::say("link speeds " + std::to_string(conf->link_speeds));
  nic().mtu = static_cast<std::uint16_t>(conf->rxmode.mtu);
  if (nic().kernel >= 0 && nic().mtu != nic().hardware_mtu)
    fake::say("the kernel's interface now has an MTU of " + std::to_string(nic().mtu));
  if (is.configures_mtu) nic().hardware_mtu = nic().mtu;
  nic().receive_queues.resize(receive_queues);
  nic().send_queues.resize(send_queues);
  // Not the order that the server wants, so that it has to write the table.
  nic().table.resize(std::max<std::size_t>(is.table_entries, 64));
  const auto used =
      static_cast<std::size_t>(fake::number_in("FAKE_NIC_FIXED_TABLE", receive_queues));
  for (std::size_t i = 0; i < nic().table.size(); ++i)
    nic().table[i] = static_cast<std::uint16_t>(hashes || !is.has_rss ? i / 2 % used : 0);
  nic().is_configured = true;
  return 0;
}

int rte_eth_dev_get_mtu(uint16_t, uint16_t* mtu) {
  *mtu = nic().mtu;
  return 0;
}

int rte_eth_dev_set_mtu(uint16_t, uint16_t mtu) {
  if (!nic().is.has_set_mtu) return -ENOTSUP;
  if (!nic().is_configured || nic().is_started || mtu > nic().is.mtu_max)
    return refuse("the MTU cannot be set");
  nic().mtu = nic().hardware_mtu = mtu;
  return 0;
}

int rte_eth_dev_adjust_nb_rx_tx_desc(uint16_t, uint16_t* receive_ring, uint16_t* send_ring) {
  for (uint16_t* const ring : {receive_ring, send_ring})
    *ring = std::clamp(*ring, nic().is.ring_min, nic().is.ring_max);
  return 0;
}

int rte_eth_dev_close(uint16_t) {
  if (fake::device::one().is_started) fake::violation("a started port was closed");
  return 0;
}

int rte_eth_dev_rss_hash_update(uint16_t, rte_eth_rss_conf* hash) {
  if (hash->rss_key != nullptr) nic().awaits_key = false;
  return !has_hash_calls() || !uses_rss() || has_fixed_key() ? -ENOTSUP : take_key(*hash);
}

int rte_eth_dev_rss_hash_conf_get(uint16_t, rte_eth_rss_conf* hash) {
  if (!has_hash_calls() || nic().is.has_secret_key) return -ENOTSUP;
  if (hash->rss_key_len < nic().key.size())
    return refuse("the buffer for the RSS key is too short");
  std::ranges::copy(nic().key, hash->rss_key);
  hash->rss_hf = nic().conf.rx_adv_conf.rss_conf.rss_hf;
  return 0;
}

int rte_eth_dev_rss_reta_update(uint16_t, rte_eth_rss_reta_entry64* groups, uint16_t entries) {
  if (!has_rss_calls() || !uses_rss() || !fake::setting("FAKE_NIC_FIXED_TABLE").empty())
    return -ENOTSUP;
  if (!nic().is_started) return -EIO;  // ixgbe_dev_rss_reta_update
  if (entries != nic().is.table_entries) return refuse("invalid size of the RSS table");
  for (std::size_t i = 0; i < entries; ++i) {
    if (!is_selected(groups, i)) continue;
    nic().table[i] = groups[i / RTE_ETH_RETA_GROUP_SIZE].reta[i % RTE_ETH_RETA_GROUP_SIZE];
    if (nic().table[i] >= nic().receive_queues.size()) return refuse("no such queue");
  }
  return 0;
}

int rte_eth_dev_rss_reta_query(uint16_t, rte_eth_rss_reta_entry64* groups, uint16_t entries) {
  if (!has_rss_calls()) return -ENOTSUP;
  if (entries != nic().is.table_entries) return refuse("invalid size of the RSS table");
  for (std::size_t i = 0; i < entries; ++i)
    if (is_selected(groups, i))
      groups[i / RTE_ETH_RETA_GROUP_SIZE].reta[i % RTE_ETH_RETA_GROUP_SIZE] = nic().table.at(i);
  return 0;
}

int rte_eth_dev_vlan_filter(uint16_t, uint16_t vlan, int) {
  if ((nic().conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER) == 0) return -ENOSYS;
  nic().vlans.push_back(vlan);
  return 0;
}

int rte_eth_dev_rx_intr_ctl_q(uint16_t, uint16_t queue, int, int, void*) {
  const bool is_shared = fake::setting("FAKE_NIC_FURTHER_VECTORS") == "shared";
  return queue < interrupt_vectors() || is_shared ? 0 : -ENOTSUP;
}

int rte_eth_dev_rx_intr_ctl_q_get_fd(uint16_t, uint16_t queue) {
  return std::min<int>(queue, interrupt_vectors() - 1);
}

int rte_eth_dev_rx_intr_enable(uint16_t, uint16_t) {
  return nic().is.has_interrupts ? 0 : -ENOTSUP;
}

int rte_eth_dev_rx_intr_disable(uint16_t, uint16_t) {
  return nic().is.has_interrupts ? 0 : -ENOTSUP;
}

int rte_eth_allmulticast_enable(uint16_t) {
  nic().has_all_multicast = nic().is.all_multicast == fake::call::works;
  return nic().is.all_multicast == fake::call::unsupported ? -ENOTSUP : 0;
}

int rte_eth_dev_set_mc_addr_list(uint16_t, rte_ether_addr* groups, uint32_t count) {
  if (nic().is.multicast_list == fake::call::unsupported) return -ENOTSUP;
  nic().groups.assign(groups, groups + count);
  return 0;
}

int rte_eth_stats_get(uint16_t, rte_eth_stats* stats) {
  if (!nic().is.has_statistics) return -ENOTSUP;
  *stats = {};
  stats->imissed = nic().missed;
  stats->ierrors = nic().too_long;
  return 0;
}

int rte_eth_xstats_get_names(uint16_t, rte_eth_xstat_name* names, unsigned size) {
  if (!nic().is.has_statistics) return -ENOTSUP;
  for (std::size_t i = 0; size >= statistic_names.size() && i < statistic_names.size(); ++i)
    std::memcpy(names[i].name, statistic_names[i], std::strlen(statistic_names[i]) + 1);
  return statistic_names.size();
}

int rte_eth_xstats_get(uint16_t, rte_eth_xstat* values, unsigned size) {
  const std::array<std::uint64_t, statistic_names.size()> now{
      nic().missed, nic().tso_packets, nic().lro_packets, nic().throttled, nic().missed};
  for (std::size_t i = 0; size >= now.size() && i < now.size(); ++i) values[i] = {i, now[i]};
  return now.size();
}

int rte_eth_dev_callback_register(uint16_t, rte_eth_event_type event, rte_eth_dev_cb_fn function,
                                  void* argument) {
  const std::lock_guard held(nic().lock);
  nic().callbacks.push_back({event, function, argument});
  return 0;
}

int rte_eth_dev_callback_unregister(uint16_t, rte_eth_event_type event, rte_eth_dev_cb_fn, void*) {
  fake::device& one = fake::device::one();
  const std::lock_guard held(one.lock);
  std::erase_if(one.callbacks,
                [&](const fake::event_callback& each) { return each.event == event; });
  return 0;
}

}  // extern "C"
