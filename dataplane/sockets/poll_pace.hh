#pragma once

#include "dataplane/base/time.hh"

#include <algorithm>
#include <atomic>
#include <chrono>

namespace wirebird::sockets {

/// Decides when a worker that polls a NIC or rings also asks the kernel for events, which takes a
/// system call. The longer the sockets have been quiet, the less often it asks.
class poll_pace {
 public:
  /// The longest interval where sockets may carry messages.
  static constexpr duration for_messages = std::chrono::microseconds(5);
  /// The longest interval where they only serve monitoring and wirebird-control.
  static constexpr duration for_control = std::chrono::milliseconds(1);

  /// Zero, the default, asks in every iteration unless rings are being polled.
  void set_interval_max(duration longest) noexcept { interval_max_ = longest; }
  void expect_messages() noexcept { interval_max_ = std::min(interval_max_, for_messages); }
  /// Any thread: makes the next iteration ask.
  void request_poll() noexcept { is_requested_.store(true, std::memory_order_release); }

  [[nodiscard]] bool is_due(instant now, bool polls_rings) const noexcept {
    const duration longest = polls_rings ? for_messages : interval_max_;
    return longest == duration::zero() || is_requested_.load(std::memory_order_relaxed) ||
           now - polled_at_ >= std::min(longest, (now - active_at_) / quiet_time_divisor);
  }
  /// Call it before the system call, so that no request is lost.
  void on_poll(instant now) noexcept {
    polled_at_ = now;
    if (is_requested_.load(std::memory_order_relaxed))
      is_requested_.exchange(false, std::memory_order_acquire);
  }
  /// A socket had an event, or has sent something that may be answered.
  void on_activity(instant now) noexcept { active_at_ = now; }

 private:
  /// An event is delayed by less than 1 % of the quiet time before it.
  static constexpr int quiet_time_divisor = 128;

  duration interval_max_{};
  instant polled_at_{};
  instant active_at_{};
  std::atomic<bool> is_requested_{false};
};

}  // namespace wirebird::sockets
