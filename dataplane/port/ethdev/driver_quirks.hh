#pragma once

#include <cstdint>

struct rte_eth_dev_info;

namespace wirebird::port {

/// How a driver frees the mbufs that the NIC has sent, before it reuses their descriptors.
enum class send_cleanup : std::uint8_t {
  usual,                 ///< in rte_eth_tx_done_cleanup(), if it has that function
  by_descriptor_status,  ///< in rte_eth_tx_descriptor_status()
  /// In rte_eth_tx_done_cleanup(), which is safe only with a tx_rs_thresh of 1. When exactly
  /// tx_rs_thresh - 1 descriptors are outstanding, that function examines the next, unwritten one.
  /// A stale "done" mark there frees buffers that the NIC has yet to read, and the driver then
  /// waits for ever for reports that it has not requested. With a threshold of 1 that case is an
  /// empty ring, which the function recognises first.
  needs_report_of_each_packet,
  faulty,  ///< rte_eth_tx_done_cleanup() examines unwritten descriptors whatever the settings
};

/// What a DPDK driver requires but does not report in rte_eth_dev_info.
struct driver_quirks {
  /// Queue pairs that it is certain to grant.
  std::uint16_t queues_max = 0xffff;
  /// It refuses a number of receive queues that is not a power of two.
  bool needs_power_of_two_queues = false;
  /// Its tx_prepare refuses a chain as long as the limit that it reports.
  bool chain_limit_is_exclusive = false;
  /// It frees a chain that does not fit into the send ring, and reports it as sent.
  bool discards_chains = false;
  /// It asks for its descriptors back only after so many packets, however long they are; or 0.
  std::uint16_t packets_per_report = 0;
  /// The longest TSO packet, with its headers.
  std::uint32_t tso_bytes_max = 0xffff;
  /// It shortens the receive ring to that of the device, and fills the ring when it starts.
  bool hides_ring_size = false;
  /// Without TSO, its tx_prepare only checks limits that we keep and seeds the checksum, as we do.
  bool prepares_only_tso = false;
  /// The device learns the MTU only from rte_eth_dev_set_mtu().
  bool needs_mtu_call = false;
  /// The MTU to use unless one is given, where the device does not report the network's; or 0.
  std::uint16_t usual_mtu = 0;
  /// The largest MTU at which the driver receives whole packets.
  std::uint16_t mtu_max = 0xffff;
  /// The largest MTU that works without rte_eth_dev_set_mtu().
  std::uint16_t mtu_max_without_call = 0xffff;
  /// The device has no multicast filter, and the driver no call to set one.
  bool passes_all_multicast = false;
  /// Offloads that it offers although they damage or lose packets.
  std::uint64_t faulty_receive_offloads = 0;
  std::uint64_t faulty_send_offloads = 0;
  /// With LRO, every received packet occupies as many descriptors as the longest one.
  bool reserves_descriptors_for_lro = false;
  /// It can send from a buffer outside the frame pool that crosses pages.
  bool sends_external_buffers = true;
  /// It rewrites its RSS table without interrupting traffic.
  bool updates_rss_live = false;
  /// The device is usually emulated, and can be faster than the speed that it reports.
  bool has_nominal_speed = false;
  /// It offers a choice of link speeds, and does not apply the choice.
  bool ignores_speed = false;
  send_cleanup cleanup = send_cleanup::usual;
  /// Its clean-up does not recognise an empty ring, and examines the next descriptor. That is safe
  /// only after every descriptor has been used, because a new ring has "done" marks throughout.
  bool cleanup_needs_used_ring = false;
  /// See memif_queue.hh.
  bool unmaps_rings_during_bursts = false;
};

[[nodiscard]] driver_quirks quirks_of(const rte_eth_dev_info&) noexcept;

}  // namespace wirebird::port
