#pragma once

#include <cstdint>
#include <string_view>

namespace wirebird::fake {

enum class preparation : std::uint8_t {
  none,
  intel,  ///< checks the limits, and writes the pseudo-header sum
  ena,    ///< checks the limits and the address family
};

/// What the device expects in the checksum field of a TCP segment that it completes.
enum class seed : std::uint8_t {
  ignored,         ///< it sums the pseudo-header itself
  without_length,  ///< the pseudo-header sum; for TSO without the length
  with_length,     ///< the pseudo-header sum, for TSO with the length of the whole packet
};

enum class call : std::uint8_t { works, unsupported, reports_success_only };

/// How a driver frees sent buffers on request.
enum class cleanup : std::uint8_t {
  none,
  on_request,  ///< in tx_done_cleanup
  intel,       ///< likewise, but it is safe only if the device reports each packet
  on_status,   ///< in tx_descriptor_status
};

/// How one of DPDK's drivers and its hardware behave. The defaults are the most permissive.
struct profile {
  const char* driver = "";
  const char* port_suffix = "";  ///< behind the device's address in the port's name

  // What rte_eth_dev_info reports.
  std::uint16_t queues_reported = 64;
  std::uint16_t mtu_max = 0xffff;
  std::uint64_t receive_offloads = 0;
  std::uint64_t send_offloads = 0;
  std::uint32_t lro_bytes_reported = 0;  ///< 0: the device merges up to 64 KiB
  bool has_rss = true;
  std::uint8_t key_bytes = 40;
  std::uint16_t table_entries = 128;
  std::uint16_t ring_min = 64;
  std::uint16_t ring_max = 4096;
  std::uint16_t chain_reported = 0xffff;
  std::uint16_t segment_chain_reported = 0xffff;
  std::uint32_t speeds = 0;
  std::uint16_t threshold = 0;  ///< the default of the rings' thresholds; 0: it ignores them

  // Configuration.
  std::uint16_t queues_granted = 64;
  bool needs_power_of_two_queues = false;
  bool has_hash_calls = true;
  bool has_secret_key = false;  ///< it can neither be set nor read
  bool needs_key_call = false;  ///< other RSS calls fail until rte_eth_dev_rss_hash_update()
  std::uint16_t silent_ring_max = 0xffff;  ///< it shortens longer rings without an error
  std::uint32_t probe_bytes_per_cpu = 0;   ///< of DPDK's memory, for up to 16 CPUs
  bool configures_mtu = true;  ///< else the device learns it from rte_eth_dev_set_mtu() alone
  bool has_set_mtu = true;
  bool filters_multicast = true;
  call all_multicast = call::works;
  call multicast_list = call::works;
  bool has_flow_isolation = false;
  bool has_statistics = true;
  bool reports_reset_by_timer = false;
  bool has_interrupts = true;

  // The link.
  bool applies_speed = true;
  bool sets_pause = false;
  bool sets_fec = false;  ///< any mode but "off"

  // Sending.
  preparation prepare = preparation::none;
  seed tcp_seed = seed::ignored;
  std::uint16_t chain_max = 0xffff;          ///< buffers of a packet
  std::uint16_t segment_chain_max = 0xffff;  ///< buffers that one segment on the wire draws from
  std::uint16_t buffer_bytes_max = 0xffff;
  std::uint16_t mss_min = 1;
  std::uint16_t mss_max = 0xffff;
  bool long_chain_ends_burst = false;
  bool discards_chains = false;          ///< that do not fit the ring, and reports them as sent
  std::uint16_t packets_per_report = 0;  ///< it gets descriptors back only after so many packets
  std::uint32_t tso_bytes_max = UINT32_MAX;
  bool ipv6_checksums = true;
  bool ipv6_tso = true;
  bool buffers_may_cross_pages = true;
  cleanup frees = cleanup::none;
  bool cleans_only_used_ring = false;        ///< its clean-up trusts the marks of a new ring
  std::uint16_t unreported_descriptors = 0;  ///< the newest ones, which no clean-up frees
  bool copies_to_fifo = false;               ///< the device reads a FIFO that the driver fills

  // Receiving.
  std::uint16_t burst_multiple = 1;  ///< a vector driver rounds the size of a burst down
  bool unchecked_is_good = false;    ///< it flags a checksum as good that it has not verified
  bool strips_vlan = false;          ///< although it was not asked to
  std::uint16_t lro_rings = 1;  ///< with LRO, a queue holds so many times the buffers of its ring
  bool reserves_lro_descriptors = false;  ///< with LRO, each packet occupies those of the longest
  std::uint16_t whole_packet_bytes_max = 0xffff;  ///< it does not join the buffers of a longer one
  bool joins_lro_buffers = true;
  bool full_ring_blocks = false;  ///< without rx_drop_en, a full ring blocks all queues
  const char* external_buffers_argument = nullptr;  ///< makes it attach buffers of its own
};

/// It ends the process if there is no such profile.
[[nodiscard]] profile profile_named(std::string_view name);

}  // namespace wirebird::fake
