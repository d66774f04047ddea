#pragma once

#include "dataplane/base/shared_wire.hh"
#include "dataplane/base/time.hh"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>

namespace wirebird::tcp {

/// Whether the input of all workers fills their link, so that a queue may stand in the switch. Each
/// worker adds its input to a common account, which empties at three quarters of the link's speed.
class link_load {
 public:
  /// Without this call, or on a link of unknown speed, the link never counts as full.
  void use(shared_wire& wire) noexcept { wire_ = &wire; }

  /// `received_bytes`: the worker's total.
  void update(std::uint64_t received_bytes, instant now) noexcept {
    const std::uint64_t bytes = received_bytes - reported_bytes_;
    if (bytes < report_bytes || wire_ == nullptr) return;
    reported_bytes_ = received_bytes;
    const std::uint32_t speed = wire_->speed_mbps.load(std::memory_order_relaxed);
    if (speed == 0) return;
    const duration time(std::min(bytes, 2 * report_bytes) * byte_ns / speed);
    // An update that is lost between two workers only lowers the estimate a little.
    const instant before = wire_->loaded_until.load(std::memory_order_relaxed);
    const instant after = std::min(std::max(before, now) + time, now + 2 * full_time);
    wire_->loaded_until.store(after, std::memory_order_relaxed);
    full_until_ = after - full_time;
  }
  [[nodiscard]] bool is_full(instant now) const noexcept { return now < full_until_; }

 private:
  /// The workers rarely touch the shared cache line.
  static constexpr std::uint64_t report_bytes = std::uint64_t{256} * 1024;
  /// The time of a byte at three quarters of 1 Mbit/s.
  static constexpr std::uint64_t byte_ns = 8000 * 4 / 3;
  /// It is longer than the time between two reports of a busy worker.
  static constexpr duration full_time = std::chrono::milliseconds(100);

  shared_wire* wire_ = nullptr;
  std::uint64_t reported_bytes_ = 0;
  instant full_until_{};
};

}  // namespace wirebird::tcp
