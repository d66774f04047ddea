#pragma once

#include "tests/nics/intel/descriptors.hh"
#include "tests/nics/intel/hardware.hh"

#include <chrono>
#include <cstdint>
#include <deque>
#include <span>
#include <string_view>
#include <vector>

namespace wirebird::ice {

/// The NIC's side of one receive ring and one send ring. It sees only descriptors and tail
/// registers, and copies no sent byte.
class rings {
 public:
  rings(const fake::intel::ring_place& receiving, const fake::intel::ring_place& sending)
      : receiving_(receiving), sending_(sending), decoder_(sending.format) {}

  /// returns: the buffer for the next received frame, or null if the ring is full.
  [[nodiscard]] std::uint8_t* free_buffer() const noexcept;
  /// Passes that buffer to the driver.
  void receive(std::size_t size);

  /// returns: the buffers of the next sent packet, or none. lifetime: until the next call.
  [[nodiscard]] std::span<const std::string_view> next_sent();
  /// Sets the time at which the driver may learn that this packet has left.
  void complete_at(std::chrono::nanoseconds);
  void report_completions(std::chrono::nanoseconds now);

 private:
  struct completion {
    std::chrono::nanoseconds time;
    fake::intel::send_descriptor* descriptor;
  };

  [[nodiscard]] std::uint64_t* receive_descriptor() const noexcept;

  fake::intel::ring_place receiving_;
  fake::intel::ring_place sending_;
  fake::intel::send_decoder decoder_;
  std::uint32_t receive_head_ = 0;
  std::uint32_t send_head_ = 0;
  std::vector<std::string_view> buffers_;
  fake::intel::send_descriptor* to_report_ = nullptr;  ///< of that packet, if it has the RS bit
  std::deque<completion> completions_;
};

}  // namespace wirebird::ice
