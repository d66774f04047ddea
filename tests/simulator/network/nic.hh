#pragma once

#include "dataplane/base/counter.hh"
#include "dataplane/base/packet_queue.hh"
#include "dataplane/port/offload/coalescer.hh"
#include "dataplane/steering/flow_director.hh"
#include "tests/simulator/network/ethernet.hh"

#include <queue>
#include <tuple>

namespace wirebird::simulator {

/// A pool of production's size that allocates each frame at its first use, so that a simulation
/// starts quickly.
class lazy_frame_pool final : public frame_pool {
 public:
  [[nodiscard]] frame take() noexcept override;
  [[nodiscard]] std::size_t available() const noexcept override;
  [[nodiscard]] std::size_t in_use() const noexcept { return blocks_.size() - free_.size(); }
  void recycle(buffer&) noexcept override;

 private:
  struct block : frame_buffer {
    alignas(16) std::array<std::uint8_t, frame_headroom_bytes + frame_data_bytes> memory;
  };
  std::deque<block> blocks_;
  std::vector<frame_buffer*> free_;
};

/// The thread that polls a queue.
class queue_owner {
 public:
  /// returns: the time that the running iteration has reached.
  [[nodiscard]] virtual instant local_time() = 0;
  virtual void interrupt() = 0;
  virtual void before_receive() = 0;
  virtual void on_sleep() = 0;

 protected:
  ~queue_owner() = default;
};

/// One worker's receive ring and send ring, with the real receive coalescing.
class nic_queue final : public packet_queue {
 public:
  nic_queue(nic&, queue_owner&, arena&);

  [[nodiscard]] std::size_t receive(std::span<frame> into) noexcept override;
  [[nodiscard]] std::size_t send(std::span<frame> from) noexcept override;
  [[nodiscard]] std::optional<std::size_t> unsent_bytes() noexcept override;
  [[nodiscard]] lazy_frame_pool& frames() noexcept override { return pool_; }
  [[nodiscard]] mac_address mac() const noexcept override;
  [[nodiscard]] const port_capabilities& capabilities() const noexcept override;
  void wait(duration) noexcept override;
  void wake() noexcept override { owner_.interrupt(); }
  [[nodiscard]] bool has_moved() const noexcept override { return false; }
  [[nodiscard]] bool give_back() noexcept override;

  counter received_frames;
  counter sent_packets;  ///< a TSO packet counts once

 private:
  friend nic;
  nic& device_;
  queue_owner& owner_;
  lazy_frame_pool pool_;
  port::coalescer coalescer_;
  std::deque<frame> receive_ring_;
  std::deque<std::pair<instant, frame>> send_ring_;  ///< with the time at which each was posted
};

/// A NIC with RSS, TSO and checksum offload, and its wire to the switch. The send rings take turns
/// at the wire's rate, and a full receive ring drops.
class nic final : public actor {
 public:
  nic(timeline&, ethernet&, const wire_options&, unsigned workers, unsigned queues);

  /// Takes a frame that enters the switch's buffer for this wire at the given time.
  void enqueue(wire_frame&, instant);

  const std::uint8_t number;
  const steering::flow_director director;
  wire_options wire;
  bool is_plugged = true;
  std::uint64_t ring_drops = 0;

 private:
  friend nic_queue;
  using arrival = std::tuple<instant, std::uint64_t, wire_frame*>;

  void run(instant now) override;
  /// These two return when they have more to do.
  [[nodiscard]] instant receive_due(instant now);
  [[nodiscard]] instant send_due(instant now);
  void transmit(const frame&);
  [[nodiscard]] duration time_for(std::size_t bytes) const;

  ethernet& switch_;
  unsigned queue_count_;
  std::vector<nic_queue*> queues_;
  std::size_t next_queue_ = 0;
  std::priority_queue<arrival, std::vector<arrival>, std::greater<>> arriving_;
  std::uint64_t arrivals_ = 0;
  instant receives_from_{};
  instant sends_from_{};
};

}  // namespace wirebird::simulator
