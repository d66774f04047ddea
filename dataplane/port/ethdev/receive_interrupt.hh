#pragma once

#include "dataplane/base/owned_descriptor.hh"

#include <cstdint>
#include <mutex>

namespace wirebird::port {

/// The interrupt of one receive queue. It is enabled only from a worker's attempt to sleep until
/// the next packet. Made and ended on the main thread while the device runs.
class receive_interrupt {
 public:
  /// `mask`: shared by the device's queues, because some NICs have one mask register for all.
  receive_interrupt(std::uint16_t device, std::uint16_t queue, std::mutex& mask) noexcept;
  ~receive_interrupt();
  receive_interrupt(const receive_interrupt&) = delete;
  receive_interrupt& operator=(const receive_interrupt&) = delete;

  /// returns: a negative errno if the driver has no interrupts, or 0.
  [[nodiscard]] int open() noexcept;
  /// Readable after an interrupt.
  [[nodiscard]] int descriptor() const noexcept { return events_.get(); }

  /// returns: false if the queue must be polled once more, because a packet that arrived before the
  /// interrupt was enabled raises none.
  [[nodiscard]] bool prepare_to_sleep() noexcept;
  void disarm() noexcept {
    if (is_armed_) set_armed(false);
  }

 private:
  int set_armed(bool) noexcept;

  std::mutex& mask_;
  std::uint16_t device_;
  std::uint16_t queue_;
  owned_descriptor events_;
  bool is_open_ = false;
  bool is_armed_ = false;
};

}  // namespace wirebird::port
