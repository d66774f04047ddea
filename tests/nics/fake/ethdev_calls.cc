// DPDK's calls for an Ethernet port. They apply the checks of lib/ethdev in DPDK 24.11, which are
// stricter than those of 22.11, and then do what the profile's driver does.
#include "tests/nics/fake/device.hh"

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>
#include <random>
#include <utility>

#include <rte_log.h>

namespace fake = wirebird::fake;

namespace {

fake::device& nic() {
  fake::device& one = fake::device::one();
  if (one.is_recovering) fake::violation("a call to the driver while it recovers from a reset");
  return one;
}

int refuse(const char* why) {
  rte_log(RTE_LOG_ERR, RTE_LOGTYPE_EAL, "%s\n", why);
  return -EINVAL;
}

std::uint16_t interrupt_vectors() {
  return static_cast<std::uint16_t>(fake::number_in("FAKE_NIC_VECTORS", 0));
}

int take_key(const rte_eth_rss_conf& hash) {
  if (hash.rss_key == nullptr) return 0;
  if (hash.rss_key_len != nic().is.key_bytes) return refuse("invalid RSS key length");
  if (!nic().is.has_fixed_key) std::memcpy(nic().key.data(), hash.rss_key, nic().key.size());
  return 0;
}

/// mlx5 has no calls for RSS while it is isolated: mlx5_dev_ops_isolate.
bool has_rss_calls() {
  return nic().is.has_rss && !nic().is_isolated;
}

void publish_burst_functions() {
  static std::array<void*, RTE_MAX_QUEUES_PER_PORT> receiving;
  static std::array<void*, RTE_MAX_QUEUES_PER_PORT> sending;
  static std::array<void*, RTE_MAX_QUEUES_PER_PORT> no_callbacks;
  for (std::size_t i = 0; i < nic().receive_queues.size(); ++i) {
    receiving[i] = &nic().receive_queues[i];
    sending[i] = &nic().send_queues[i];
  }
  auto& table = rte_eth_fp_ops[fake::port_id];
  table.rx_pkt_burst = fake::receive_burst;
  table.tx_pkt_burst = fake::send_burst;
  table.tx_pkt_prepare =
      nic().is.prepare == fake::preparation::none ? nullptr : fake::prepare_burst;
  table.rxq.data = receiving.data();
  table.txq.data = sending.data();
  table.rxq.clbk = reinterpret_cast<decltype(table.rxq.clbk)>(no_callbacks.data());
  table.txq.clbk = table.rxq.clbk;
}

void give_physical_address(rte_mempool*, void*, void* object, unsigned) {
  rte_mempool_get_header(object)->iova += nic().io_offset;
  static_cast<rte_mbuf*>(object)->buf_iova += nic().io_offset;
}

/// A worker sends so much at once that this many ACKs may arrive before it polls again.
constexpr std::size_t acks_per_iteration = 512;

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
  info->speed_capa = RTE_ETH_LINK_SPEED_10G | RTE_ETH_LINK_SPEED_25G;
  info->min_mtu = RTE_ETHER_MIN_MTU;
  info->max_mtu = is.mtu_max;
  info->max_rx_queues = info->max_tx_queues = is.queues_reported;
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
  if (conf->rxmode.mtu > is.mtu_max) return refuse("the MTU is above the device's maximum");
  if ((conf->rxmode.offloads & ~is.receive_offloads) != 0 ||
      (conf->txmode.offloads & ~is.send_offloads) != 0 || (hashes && !is.has_rss))
    return refuse("an offload is not supported");
  if (conf->rxmode.max_lro_pkt_size > is.lro_bytes_reported) return refuse("invalid LRO size");
  nic().key.resize(std::max<std::size_t>(is.key_bytes, 40));
  std::ranges::generate(nic().key, [dice = std::minstd_rand(is.mtu_max)]() mutable {
    return static_cast<std::uint8_t>(dice());
  });
  if (const int error = take_key(conf->rx_adv_conf.rss_conf); error != 0) return error;
  nic().conf = *conf;
  if (conf->link_speeds != 0) fake::say("link speeds " + std::to_string(conf->link_speeds));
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

int rte_eth_rx_queue_setup(uint16_t, uint16_t index, uint16_t ring, unsigned, const rte_eth_rxconf*,
                           rte_mempool* pool) {
  if (ring < nic().is.ring_min || ring > nic().is.ring_max) return refuse("invalid ring size");
  const unsigned frame = nic().mtu + RTE_ETHER_HDR_LEN + 2 * RTE_VLAN_HLEN + RTE_ETHER_CRC_LEN;
  if ((nic().conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_SCATTER) == 0 &&
      RTE_PKTMBUF_HEADROOM + frame > rte_pktmbuf_data_room_size(pool))
    return refuse("the buffers are too small for the MTU");
  fake::receive_queue& queue = nic().receive_queues.at(index);
  queue.pool = pool;
  queue.buffers_held = std::size_t{ring} * (nic().has_lro() ? nic().is.lro_rings : 1U) +
                       static_cast<std::size_t>(fake::number_in("FAKE_NIC_EXTRA_BUFFERS", 0));
  queue.packets_max = ring;
  if (nic().has_lro() && nic().is.reserves_lro_descriptors) {
    const std::size_t room = rte_pktmbuf_data_room_size(pool);
    queue.packets_max /= std::bit_ceil(
        (nic().conf.rxmode.max_lro_pkt_size + RTE_PKTMBUF_HEADROOM + room - 1) / room);
  }
  if (queue.packets_max < acks_per_iteration)
    fake::violation("a receive ring of " + std::to_string(queue.packets_max) + " packets");
  if (nic().io_offset != 0) rte_mempool_obj_iter(pool, give_physical_address, nullptr);
  return 0;
}

int rte_eth_tx_queue_setup(uint16_t, uint16_t index, uint16_t ring, unsigned,
                           const rte_eth_txconf*) {
  if (ring < nic().is.ring_min || ring > nic().is.ring_max) return refuse("invalid ring size");
  nic().send_queues.at(index).ring_size = ring;
  return 0;
}

int rte_eth_dev_start(uint16_t) {
  if (nic().conf.intr_conf.rxq != 0 && fake::setting("FAKE_NIC_FURTHER_VECTORS") == "start" &&
      nic().receive_queues.size() > interrupt_vectors())
    return refuse("too many queues with interrupts");  // ixgbe_dev_start
  for (fake::receive_queue& queue : nic().receive_queues)
    while (queue.ring.size() < queue.buffers_held) {
      rte_mbuf* const buffer = rte_pktmbuf_alloc(queue.pool);
      if (buffer == nullptr) return -ENOMEM;
      queue.ring.push_back(buffer);
    }
  publish_burst_functions();
  nic().is_started = true;
  fake::say("rings of " + std::to_string(nic().receive_queues.at(0).packets_max) + " and " +
            std::to_string(nic().send_queues.at(0).ring_size));
  return 0;
}

int rte_eth_dev_stop(uint16_t) {
  fake::device& one = fake::device::one();
  one.is_started = false;
  if (one.attached_buffers != 0) fake::violation("buffers of the driver were never detached");
  if (!fake::setting("FAKE_NIC_LOSES_BUFFERS").empty()) one.receive_queues.at(0).ring.clear();
  for (fake::send_queue& queue : one.send_queues) fake::free_sent(queue, 0);
  for (fake::receive_queue& queue : one.receive_queues)
    for (rte_mbuf* const buffer : std::exchange(queue.ring, {})) rte_pktmbuf_free(buffer);
  return 0;
}

int rte_eth_dev_close(uint16_t) {
  if (fake::device::one().is_started) fake::violation("a started port was closed");
  return 0;
}

int rte_eth_tx_done_cleanup(uint16_t, uint16_t index, uint32_t) {
  fake::device& one = fake::device::one();
  if (one.is_hung) return 0;
  return one.is.has_done_cleanup ? fake::free_sent(one.send_queues.at(index), 0) : -ENOTSUP;
}

int rte_eth_dev_rss_hash_update(uint16_t, rte_eth_rss_conf* hash) {
  return !has_rss_calls() || nic().is.has_fixed_key ? -ENOTSUP : take_key(*hash);
}

int rte_eth_dev_rss_hash_conf_get(uint16_t, rte_eth_rss_conf* hash) {
  if (!has_rss_calls()) return -ENOTSUP;
  if (hash->rss_key_len < nic().key.size())
    return refuse("the buffer for the RSS key is too short");
  std::ranges::copy(nic().key, hash->rss_key);
  hash->rss_hf = nic().conf.rx_adv_conf.rss_conf.rss_hf;
  return 0;
}

int rte_eth_dev_rss_reta_update(uint16_t, rte_eth_rss_reta_entry64* groups, uint16_t entries) {
  if (!has_rss_calls() || !fake::setting("FAKE_NIC_FIXED_TABLE").empty()) return -ENOTSUP;
  if (entries != nic().is.table_entries) return refuse("invalid size of the RSS table");
  for (std::size_t i = 0; i < entries; ++i) {
    nic().table[i] = groups[i / RTE_ETH_RETA_GROUP_SIZE].reta[i % RTE_ETH_RETA_GROUP_SIZE];
    if (nic().table[i] >= nic().receive_queues.size()) return refuse("no such queue");
  }
  return 0;
}

int rte_eth_dev_rss_reta_query(uint16_t, rte_eth_rss_reta_entry64* groups, uint16_t entries) {
  if (!has_rss_calls()) return -ENOTSUP;
  for (std::size_t i = 0; i < entries; ++i)
    groups[i / RTE_ETH_RETA_GROUP_SIZE].reta[i % RTE_ETH_RETA_GROUP_SIZE] = nic().table.at(i);
  return 0;
}

int rte_eth_dev_vlan_filter(uint16_t, uint16_t vlan, int) {
  if ((nic().conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_VLAN_FILTER) == 0) return -ENOSYS;
  nic().vlans.push_back(vlan);
  return 0;
}

// The NICs of clouds have no pause frames.
int rte_eth_dev_flow_ctrl_get(uint16_t, rte_eth_fc_conf* settings) {
  settings->high_water = 1;
  return std::strcmp(nic().is.driver, "net_ena") == 0 ? -ENOTSUP : 0;
}

int rte_eth_dev_flow_ctrl_set(uint16_t, rte_eth_fc_conf* settings) {
  if (settings->high_water != 1) fake::violation("the thresholds of pause frames were lost");
  fake::say("pause mode " + std::to_string(settings->mode));
  return 0;
}

int rte_eth_fec_set(uint16_t, uint32_t modes) {
  if (fake::setting("FAKE_NIC_FEC").empty()) return -ENOTSUP;
  fake::say("FEC modes " + std::to_string(modes));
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
  return 0;
}

int rte_eth_dev_rx_intr_disable(uint16_t, uint16_t) {
  return 0;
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

int rte_eth_link_get_nowait(uint16_t, rte_eth_link* link) {
  *link = {};
  // mlx5 leaves the speed to the kernel's driver.
  const bool is_slow = (nic().conf.link_speeds & RTE_ETH_LINK_SPEED_10G) != 0 &&
                       std::strcmp(nic().is.driver, "mlx5_pci") != 0;
  link->link_speed = is_slow ? RTE_ETH_SPEED_NUM_10G : RTE_ETH_SPEED_NUM_25G;
  link->link_status = nic().has_link ? RTE_ETH_LINK_UP : RTE_ETH_LINK_DOWN;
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
