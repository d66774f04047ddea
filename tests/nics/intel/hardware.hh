#pragma once

#include "tests/nics/fake/device.hh"
#include "tests/nics/intel/descriptors.hh"

#include <cstdint>
#include <deque>
#include <random>
#include <span>
#include <vector>

/// The hardware's side of the rings. It advances in steps, on the thread of the queue's worker.
namespace wirebird::fake::intel {

/// Decides at random how much work a step does: often none, and now and then none for a long time,
/// as after a pause frame.
class pace {
 public:
  explicit pace(unsigned seed) : dice_(seed) {}

  /// For a step that has work. returns: how many descriptors it handles.
  [[nodiscard]] unsigned next_burst();

 private:
  std::mt19937 dice_;
  unsigned idle_steps_ = 0;
};

/// A ring in the driver's memory.
struct ring_place {
  family format = family::ixgbe;
  void* descriptors = nullptr;
  std::uint32_t size = 0;
  const volatile std::uint32_t* tail = nullptr;  ///< the register that the driver writes
};

/// Reads buffers long after the driver has passed them on. Still later, it reports the descriptors
/// that have the RS bit, and no others.
class send_ring {
 public:
  send_ring(const ring_place& place, unsigned seed)
      : place_(place), decoder_(place.format), reads_(seed), reports_(seed + 1) {}

  /// Takes a reference to each buffer, which shows whether the driver frees the buffer too early.
  void watch(std::span<rte_mbuf* const> accepted);
  void step();
  [[nodiscard]] bool is_idle() const { return head_ == *place_.tail && unreported_.empty(); }
  /// Drops the references of watch().
  void stop();

 private:
  void read_descriptor();
  void end_packet();

  ring_place place_;
  send_decoder decoder_;
  pace reads_;
  pace reports_;
  std::uint32_t head_ = 0;
  std::vector<send_buffer> packet_;          ///< the buffers so far of the packet at the head
  std::deque<rte_mbuf*> unread_;             ///< one for each data descriptor
  std::deque<send_descriptor*> unreported_;  ///< read, and with the RS bit
};

/// Writes arrived frames to the buffers that the driver has posted, late and in bursts.
class receive_ring {
 public:
  receive_ring(const ring_place& place, unsigned seed) : place_(place), writes_(seed) {}

  /// requires: device::lock.
  void step(receive_queue&);

 private:
  [[nodiscard]] bool is_full() const;

  ring_place place_;
  pace writes_;
  std::uint32_t head_ = 0;
};

}  // namespace wirebird::fake::intel
