#pragma once

#include "tests/nics/fake/packet.hh"
#include "tests/nics/fake/profile.hh"

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <vector>

#include <rte_ethdev.h>

/// A NIC and its DPDK driver, in a library that LD_PRELOAD puts in front of DPDK: it replaces the
/// rte_eth_* calls and fills DPDK's table of burst functions, so the server under test is the
/// program that ships. tests/nics/README.md describes how to drive it.
namespace wirebird::fake {

inline constexpr std::uint16_t port_id = 3;
inline constexpr std::uint16_t vf_port_id = 2;
inline constexpr std::array<std::uint8_t, 6> own_mac{0x02, 0xfa, 0xce, 0, 0, 1};

/// Writes a line to stderr, where the test reads it.
void say(const std::string& line);
/// The server has done what the driver or the hardware forbids.
void violation(const std::string& what);

struct arrived_frame {
  bytes data;
  std::uint32_t hash = 0;
};

struct receive_queue {
  rte_mempool* pool = nullptr;
  std::size_t buffers_held = 0;
  std::size_t packets_max = 0;
  bool drops = true;                  ///< when it is full; else it blocks all queues
  std::deque<rte_mbuf*> ring;         ///< empty buffers, as a driver holds them
  std::deque<arrived_frame> arrived;  ///< under device::lock
};

struct sent_packet {
  rte_mbuf* chain;
  std::uint16_t sum;  ///< of its bytes, which must not change until it is freed
};

struct send_queue {
  std::uint16_t ring_size = 0;
  std::uint16_t report_threshold = 0;  ///< tx_rs_thresh
  std::size_t descriptors_used = 0;
  std::size_t descriptors_written = 0;  ///< since the start
  std::size_t unreported_packets = 0;   ///< with profile::packets_per_report, as the next
  std::size_t unreported_descriptors = 0;
  std::deque<sent_packet> sent;
  bytes fifo;  ///< with profile::copies_to_fifo
  unsigned bursts = 0;
};

struct flow_rule {
  bytes destination;
  bool is_tcp = false;
  std::uint16_t port = 0;
  std::uint16_t port_mask = 0;
  bytes key;
  std::vector<std::uint16_t> queues;
};

struct event_callback {
  rte_eth_event_type event;
  rte_eth_dev_cb_fn function;
  void* argument;
};

struct device {
  /// The one device of the process. It is never destroyed: its thread outlives main().
  [[nodiscard]] static device& one();

  profile is;
  std::string bus_name;  ///< empty: no driver has taken it
  std::string vf_name;   ///< likewise, of the VF behind a VMBus device
  bool attaches_buffers = false;
  std::uint64_t io_offset = 0;  ///< from a virtual to a physical address; 0: it uses virtual ones
  int wire = -1;                ///< a TAP device
  int kernel = -1;  ///< a TAP device that stands for the interface of mlx5's kernel driver
  std::uint16_t wire_vlan = 0;  ///< the switch tags what it passes to us, and expects that tag
  std::uint32_t wire_mbps = 0;  ///< the link's speed; 0: it follows from the profile

  // Set by the main thread while no burst runs.
  rte_eth_conf conf{};
  bool is_configured = false;
  bool is_started = false;
  bool is_isolated = false;
  bool awaits_key = false;                     ///< see profile::needs_key_call
  std::uint16_t mtu = RTE_ETHER_MTU;           ///< as DPDK reports it
  std::uint16_t hardware_mtu = RTE_ETHER_MTU;  ///< as the device enforces it
  bytes key;
  std::vector<std::uint16_t> table;
  bool has_all_multicast = false;
  std::vector<rte_ether_addr> groups;
  std::vector<std::uint16_t> vlans;
  std::vector<receive_queue> receive_queues;
  std::vector<send_queue> send_queues;
  std::vector<view> mapped_for_dma;

  std::mutex lock;  ///< for the next two, and for reading the wire
  std::vector<flow_rule> rules;
  std::vector<event_callback> callbacks;

  std::atomic<bool> has_link{true};
  std::atomic<bool> is_dead{false};                 ///< since a reset
  std::atomic<bool> is_recovering{false};           ///< the driver must not be asked anything
  std::atomic<bool> is_hung{false};                 ///< it completes no packet, and raises no event
  std::atomic<bool> is_receive_stalled{false};      ///< frames stay in the receive rings
  std::atomic<bool> is_first_queue_stalled{false};  ///< likewise, in one ring
  std::atomic<int> attached_buffers{0};
  std::atomic<bool> watchdog_fires{false};
  std::atomic<std::uint64_t> missed{0};
  std::atomic<std::uint64_t> too_long{0};
  std::atomic<std::uint64_t> tso_packets{0};
  std::atomic<std::uint64_t> lro_packets{0};
  std::atomic<std::uint64_t> throttled{7};

  [[nodiscard]] bool passes_traffic() const { return has_link && !is_dead; }
  [[nodiscard]] bool has_lro() const {
    return (conf.rxmode.offloads & RTE_ETH_RX_OFFLOAD_TCP_LRO) != 0;
  }
  /// Opens the wire, and starts the thread that reads the test's commands.
  void plug_in();
  void raise(rte_eth_event_type);
};

/// The device, for a call to its driver.
[[nodiscard]] device& nic();
/// Logs the reason as a driver does. returns: -EINVAL.
int refuse(const char* why);

/// Fills DPDK's table for a port that starts. `prepare` may be null.
void publish_burst_functions(eth_rx_burst_t receive, eth_tx_prep_t prepare, eth_tx_burst_t send);

/// Moves frames from the wire to receive_queue::arrived. requires: device::lock.
void read_wire(device&);
/// returns: the mbuf's flags for the checksums of a received frame.
[[nodiscard]] std::uint64_t checksum_flags(const device&, view frame);
/// Checks the buffers and offloads of a packet, and puts its segments on the wire.
void transmit(device&, const rte_mbuf& packet);

// The burst functions; `queue` is a receive_queue or a send_queue.
std::uint16_t receive_burst(void* queue, rte_mbuf** packets, std::uint16_t count);
std::uint16_t prepare_burst(void* queue, rte_mbuf** packets, std::uint16_t count);
std::uint16_t send_burst(void* queue, rte_mbuf** packets, std::uint16_t count);
/// Frees the oldest sent packets until so many descriptors are in use. returns: how many packets.
int free_sent(send_queue&, std::size_t descriptors_kept);

/// An environment variable; empty if it is not set.
[[nodiscard]] std::string setting(const char* name);
[[nodiscard]] int number_in(const char* variable, int otherwise);
[[nodiscard]] std::uint16_t interrupt_vectors();

}  // namespace wirebird::fake
