#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/base/packet_queue.hh"
#include "dataplane/base/result.hh"
#include "dataplane/port/counters.hh"
#include "dataplane/port/device/device_watch.hh"
#include "dataplane/port/eal_log.hh"
#include "dataplane/port/frame_pool_dpdk.hh"
#include "dataplane/port/host/port_set.hh"
#include "dataplane/port/nic_health.hh"
#include "dataplane/port/offload/leaving_packet.hh"
#include "dataplane/port/offload/offload_limits.hh"
#include "dataplane/port/rss.hh"
#include "dataplane/port/xdp/arp_copies.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace wirebird::port {

/// One queue pair of a device. Only its worker uses it, through a port_queue. No call waits.
class driver_queue {
 public:
  virtual ~driver_queue() = default;

  /// Fills `into` from its front; counts only what the result does not show. returns: how many.
  [[nodiscard]] virtual std::size_t receive(std::span<frame> into, counters&) noexcept = 0;

  /// Why a send ended.
  enum class send_end : std::uint8_t {
    done,     ///< it made progress; the rest can follow at once
    full,     ///< the rest has to wait for room
    refused,  ///< the device does not accept the next packet in this form
  };
  struct send_result {
    std::size_t taken = 0;  ///< packets from the front; their frames are empty handles now
    send_end end = send_end::done;
    std::uint32_t partial_bytes = 0;  ///< attached bytes of the next packet that were sent, too
  };
  /// requires: 1 to burst_frames packets.
  [[nodiscard]] virtual send_result send(std::span<leaving_packet>, counters&) noexcept = 0;
  /// As packet_queue::unsent_bytes().
  [[nodiscard]] virtual std::optional<std::size_t> unsent_bytes() noexcept { return std::nullopt; }

  /// Before any other call: the pool that the queue was started with.
  virtual void use_pool(frame_pool_dpdk&) noexcept {}
  /// Before the worker starts: its arena, and the part of it that the device can read.
  virtual void use_arena(arena&, byte_view /*mapped*/) {}
  /// When the worker has ended and allocates no more: releases blocks that the device still holds.
  virtual void release_lent_blocks() noexcept {}

  /// Gives sent frames back to the pool. returns: false while it holds received ones.
  [[nodiscard]] virtual bool prepare_to_sleep() noexcept = 0;
  /// returns: a descriptor that is readable while frames wait in the device, or -1.
  [[nodiscard]] virtual int descriptor() const noexcept = 0;
};

/// What there is to know about a device that runs.
struct device_facts {
  mac_address mac;
  port_capabilities capabilities;
  offload_limits limits;
  std::size_t sent_frames_kept = 0;  ///< per queue, that the driver may keep until the next ones
  std::uint64_t receive_ring_frames = 0;  ///< the capacity of each queue's ring; 0 if unknown
  rss_layout rss;
  std::string path;    ///< how packets get here: `AF_XDP, native, copied`
  std::string notice;  ///< what the operator should know although all is well

  void add_notice(const std::string& more) { notice += notice.empty() ? more : "; " + more; }
};

/// One device, with as many queue pairs as it was given pools. On the main thread; it must end
/// after the workers that use its queues, and before its pools.
class driver {
 public:
  using pools = std::span<const std::unique_ptr<frame_pool_dpdk>>;

  driver() = default;
  virtual ~driver() = default;
  driver(const driver&) = delete;
  driver& operator=(const driver&) = delete;

  /// Where its frames should lie; -1: anywhere.
  [[nodiscard]] virtual int memory_node() const noexcept { return -1; }
  /// Queue pairs that the device can have; at least 1.
  [[nodiscard]] virtual unsigned queues_max() const noexcept = 0;
  /// The MTU that it uses unless nic_spec names one, provided that the frames are large enough.
  [[nodiscard]] virtual std::uint32_t own_mtu() const noexcept { return mtu_default; }
  /// Opens a queue pair for each pool, and spreads flows over them where the device can do that.
  /// returns: one sentence on why not, or an empty text.
  [[nodiscard]] virtual std::string start(pools, const rss_key&, eal_log&) = 0;

  // Of a started device.
  [[nodiscard]] virtual const device_facts& facts() const noexcept = 0;
  [[nodiscard]] virtual driver_queue& queue(unsigned index) noexcept = 0;
  [[nodiscard]] virtual device_losses losses() const = 0;
  [[nodiscard]] virtual std::unique_ptr<device_watch> watch() const = 0;
  /// Call it at least once a second: it also runs the driver's timers. Empty: it has no link to
  /// lose.
  [[nodiscard]] virtual std::vector<link_state> links() const { return {}; }
  /// returns: the rate that these links cannot exceed together; 0 if there is none or it is
  /// unknown.
  [[nodiscard]] virtual std::uint32_t wire_mbps(std::span<const link_state>) const { return 0; }
  [[nodiscard]] virtual std::vector<nic_statistic> statistics() const { return {}; }
  /// Lets a bond continue without the members in device_events::failed. It fails if no other member
  /// has a link.
  virtual result<> remove_members(std::uint32_t /*failed*/) { return {}; }
  /// ARP packets, where the queues do not bring them; else null.
  [[nodiscard]] virtual arp_copies* arp() const noexcept { return nullptr; }
  /// Lets the device read this memory at its virtual address, until the process ends.
  /// requires: facts().limits.external_buffers. returns: why it cannot, or an empty string.
  [[nodiscard]] virtual std::string map_for_dma(mutable_bytes) { return "it does not use DMA"; }
  /// Starts the traffic with a peer in another process, after the last map_for_dma().
  virtual void attach_peer() {}
  /// As port::set_rss_table() says.
  [[nodiscard]] virtual bool set_rss_table(std::span<const std::uint16_t>) { return false; }
  /// As port::shared_ports() says.
  [[nodiscard]] virtual std::optional<port_set> shared_ports() const noexcept { return {}; }
  /// Takes ports by flow rules. returns: what the device has refused, or an empty text.
  [[nodiscard]] virtual std::string take_ports(std::uint16_t /*first*/, std::uint16_t /*last*/) {
    return {};
  }
};

}  // namespace wirebird::port
