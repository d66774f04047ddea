#pragma once

#include "dataplane/base/counter_visitor.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/packet_queue.hh"
#include "dataplane/port/counters.hh"
#include "dataplane/port/driver.hh"
#include "dataplane/port/frame_pool_dpdk.hh"
#include "dataplane/port/offload/coalescer.hh"
#include "dataplane/port/xdp/arp_copies.hh"

#include <array>
#include <cstddef>

namespace wirebird::port {

/// One queue pair of the device and its frames, for one worker; or only the frames, for a worker
/// for which the device has no queue: it receives nothing and sends by others. Made and ended on
/// the main thread; everything else on the worker's, which DPDK is told about at the first
/// receive().
///
/// On every device it gives the worker large TCP segments and accepts them from it. Whatever the
/// device's offloads do not cover is done here in software.
class port_queue final : public lone_queue {
 public:
  struct place {
    driver_queue* queue = nullptr;  ///< null: the device has none for this worker
    arp_copies* arp = nullptr;      ///< where ARP packets come from, if not from the device
    bool trusts_checksums = false;  ///< of received packets, whatever the driver says
    std::uint16_t vlan = 0;         ///< see nic_spec
    arena* memory = nullptr;        ///< the worker's; null: received segments are not coalesced
  };
  /// `pool`: the one that the queue was started with. All outlive this object.
  port_queue(place, const device_facts&, frame_pool_dpdk& pool) noexcept;
  ~port_queue() override;
  port_queue(const port_queue&) = delete;
  port_queue& operator=(const port_queue&) = delete;

  /// Frames that do not fit one buffer are dropped and counted.
  [[nodiscard]] std::size_t receive(std::span<frame> into) noexcept override;
  /// Frames that no driver could send are dropped and counted, so they never block those behind.
  [[nodiscard]] std::size_t send(std::span<frame> from) noexcept override;
  [[nodiscard]] frame_pool& frames() noexcept override { return pool_; }
  [[nodiscard]] mac_address mac() const noexcept override { return device_.mac; }
  [[nodiscard]] const port_capabilities& capabilities() const noexcept override { return offered_; }
  /// Sleeps on the driver's descriptor; without one for at most a tenth of a millisecond. A device
  /// that is gone wakes no worker.
  void wait(duration longest) noexcept override;
  void wake() noexcept override;
  void wake_by(int descriptor) noexcept override { guest_ = descriptor; }
  [[nodiscard]] bool give_back() noexcept override;
  [[nodiscard]] std::optional<std::size_t> unsent_bytes() noexcept override {
    return place_.queue != nullptr ? place_.queue->unsent_bytes() : std::nullopt;
  }
  /// Also of frames that another worker has sent: it answers a ping in the frame that it came in.
  [[nodiscard]] std::size_t sent_frames_kept() const noexcept override {
    return device_.sent_frames_kept;
  }
  [[nodiscard]] ring_reading read_receive_ring() noexcept override;
  void show_counters(counter_visitor& visitor) const override {
    visitor.visit("port", counts_);
    visitor.visit("port", lost_);
  }

  /// Before the worker starts: frames that `sorter` gives to the kernel are not coalesced.
  void share_with_kernel(const frame_sorter& sorter) noexcept {
    coalescer_.leave_to_kernel(sorter);
  }

  [[nodiscard]] const counters& counts() const noexcept { return counts_; }
  /// What the device lost, at the first of its queues; the main thread's to raise.
  [[nodiscard]] loss_counters& lost() noexcept { return lost_; }

 private:
  void meet_thread() noexcept;
  [[nodiscard]] std::size_t keep_own_vlan(std::span<frame>) noexcept;
  [[nodiscard]] bool is_sendable(const frame&) const noexcept;
  [[nodiscard]] bool fills_checksums(const tcp_layout&) const noexcept;
  [[nodiscard]] bool has_tso_for(const frame&, const tcp_layout&) const noexcept;
  [[nodiscard]] std::size_t stage(std::span<frame> frames, bool segments_first) noexcept;
  [[nodiscard]] bool stage_segments(const frame& large, const tcp_layout&,
                                    std::size_t& count) noexcept;
  void finish_staging(leaving_packet&) const noexcept;
  void unstage(std::span<leaving_packet> unsent, std::span<frame> into) noexcept;
  [[nodiscard]] driver_queue::send_end send_burst(std::span<frame>& rest,
                                                  bool segments_first) noexcept;

  frame_pool_dpdk& pool_;
  place place_;
  driver_queue* const driver_ = place_.queue;  ///< also after the device is gone
  const device_facts& device_;
  port_capabilities offered_ = device_.capabilities;
  coalescer coalescer_;
  std::array<leaving_packet, burst_frames> leaving_;  ///< empty outside send_burst()
  /// Small after a full ring, because packets that the device does not take were built in vain.
  std::size_t burst_limit_ = burst_frames;
  bool thread_met_ = false;
  owned_descriptor wake_;  ///< readable when another thread wants this one awake; may be empty
  int guest_ = -1;         ///< of wake_by()
  counters counts_;
  loss_counters lost_;
  std::uint64_t backlog_frames_ = 0;  ///< read since the receive ring was last empty
  std::uint64_t peak_backlog_frames_ = 0;
  std::uint64_t reported_drops_ = 0;
};

}  // namespace wirebird::port
