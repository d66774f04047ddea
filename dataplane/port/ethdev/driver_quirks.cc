#include "dataplane/port/ethdev/driver_quirks.hh"

#include <string_view>

#include <rte_ethdev.h>
#include <rte_version.h>

namespace wirebird::port {

// The names in the comments are functions and constants below drivers/net/ in DPDK.

namespace {

/// The prefixes include the drivers of virtual functions, which share the code of the rings.
send_cleanup send_cleanup_of(std::string_view driver) noexcept {
  // ixgbe_tx_done_cleanup_full and its copies. Their tx_descriptor_status is no alternative: it
  // expects reports at multiples of tx_rs_thresh, and packets of several descriptors shift them.
  for (const std::string_view each : {"net_ixgbe", "net_i40e", "net_ice", "net_iavf"})
    if (driver.starts_with(each)) return send_cleanup::needs_report_of_each_packet;
  // txgbe_tx_done_cleanup_full and its copy have no test for outstanding descriptors.
  if (driver.starts_with("net_txgbe") || driver.starts_with("net_ngbe"))
    return send_cleanup::faulty;
  // mlx5_tx_descriptor_status
  return driver.starts_with("mlx5") ? send_cleanup::by_descriptor_status : send_cleanup::usual;
}

void add_gve_quirks(const rte_eth_dev_info& info, driver_quirks& found) noexcept {
  found.needs_mtu_call = true;  // gve_dev_mtu_set
  found.passes_all_multicast = true;
  // Google Cloud's default. gve_dev_info_get reports the largest MTU of any network.
  found.usual_mtu = 1460;
  // gve_rx_burst_dqo returns each buffer of a merged packet as a packet of its own.
  found.faulty_receive_offloads = RTE_ETH_RX_OFFLOAD_TCP_LRO;
  // The GQI descriptor format; only the newer DQO format offers IPv4 checksums.
  if ((info.tx_offload_capa & RTE_ETH_TX_OFFLOAD_IPV4_CKSUM) == 0) {
    // For a TSO chain of two mbufs, gve_tx_burst_qpl sends the earlier content of its FIFO. It
    // also loses a part of the FIFO whenever a TSO packet's headers fit and its payload does not.
    found.faulty_send_offloads = RTE_ETH_TX_OFFLOAD_TCP_TSO;
#if RTE_VERSION < RTE_VERSION_NUM(23, 7, 0, 0)
    found.mtu_max = found.usual_mtu;  // gve_rx_burst does not join fragments
#endif
  } else {
    found.packets_per_report = 32;  // gve_tx_burst_dqo
  }
}

}  // namespace

driver_quirks quirks_of(const rte_eth_dev_info& info) noexcept {
  const std::string_view driver = info.driver_name != nullptr ? info.driver_name : "";
  driver_quirks found;
  found.cleanup = send_cleanup_of(driver);
  // ixgbe_prep_pkts and its copies. In contrast, eth_ena_prep_pkts tells the device about DF, and
  // iavf_prep_pkts checks the VLAN priority.
  found.prepares_only_tso = driver == "net_ixgbe" || driver == "net_i40e" || driver == "net_ice";
  // These drivers write only the table, to registers or with one firmware command. In contrast,
  // hn_rss_reta_update turns RSS off for a moment, bnxt_reta_update_op configures each RSS context
  // anew, and iavf_configure_rss_lut waits up to 2 s for whichever driver runs the PF.
  found.updates_rss_live =
      driver == "net_ixgbe" || driver == "net_i40e" || driver == "net_ice" || driver == "net_ena";
  for (const std::string_view each :
       {"net_e1000_em", "net_ena", "net_gve", "net_netvsc", "net_virtio", "net_vmxnet3"})
    if (driver == each) found.has_nominal_speed = true;
  if (driver == "net_iavf") {
    // It reports 256, and iavf_dev_configure fails above 16 unless the PF grants large VFs.
    found.queues_max = 16;
    found.cleanup_needs_used_ring = true;  // iavf_tx_done_cleanup_full
  } else if (driver == "net_ice") {
    found.ignores_speed = RTE_VERSION < RTE_VERSION_NUM(23, 7, 0, 0);  // ice_apply_link_speed
  } else if (driver == "net_ena") {
    found.chain_limit_is_exclusive = true;  // eth_ena_prep_pkts
    found.needs_mtu_call = true;            // ena_mtu_set
    found.passes_all_multicast = true;
  } else if (driver == "net_gve") {
    add_gve_quirks(info, found);
  } else if (driver.starts_with("mlx5")) {
    found.reserves_descriptors_for_lro = true;  // mlx5_rxq_new
    found.ignores_speed = true;                 // the kernel's driver owns the link
  } else if (driver == "net_mana") {
    found.needs_power_of_two_queues = true;  // mana_dev_configure
  } else if (driver == "net_memif") {
    found.unmaps_rings_during_bursts = true;  // memif_disconnect
  } else if (driver == "net_netvsc") {
    found.mtu_max_without_call = RTE_ETHER_MTU;  // hn_attach
    found.sends_external_buffers = false;        // hn_xmit_sg names one page for each buffer
    // The usual limit of a host, which hn_rndis_get_offload ignores. A VF has no such limit, but
    // Azure may withdraw it at any time.
    found.tso_bytes_max = 62'780;
  } else if (driver == "net_virtio") {
    found.hides_ring_size = true;  // virtio_dev_rx_queue_setup
  } else if (driver == "net_vmxnet3") {
    found.discards_chains = true;  // vmxnet3_xmit_pkts
    // QEMU's device discards packets with such buffers, and VMware's is untested.
    found.sends_external_buffers = false;
    // vmxnet3_dev_configure, before version 6 of the device. That version raised the MTU.
    found.needs_power_of_two_queues = info.max_mtu <= 9000;
  }
  return found;
}

}  // namespace wirebird::port
