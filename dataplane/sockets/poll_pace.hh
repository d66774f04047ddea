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
  static constexpr duration interval_max = std::chrono::microseconds(5);
  /// Applies while no client or link announces its input on a socket. Only new connections, the
  /// ends of connections and background work then wait for the system call.
  static constexpr duration rare_interval_max = std::chrono::microseconds(100);
  /// Sockets are quiet below one event in this time, apart from a burst of events.
  static constexpr duration event_gap = std::chrono::milliseconds(1);
  static constexpr int burst_events = 32;

  /// Any thread: makes the next iteration ask.
  void request_poll() noexcept { is_requested_.store(true, std::memory_order_release); }
  [[nodiscard]] bool is_requested() const noexcept {
    return is_requested_.load(std::memory_order_relaxed);
  }

  /// For a worker that polls rings. `has_socket_clients`: a client or a link depends on its socket.
  [[nodiscard]] bool is_due(instant now, bool has_socket_clients) const noexcept {
    const duration longest = has_socket_clients ? interval_max : rare_interval_max;
    return is_requested() ||
           now - polled_at_ >= std::min(longest, (now - active_at_) / quiet_time_divisor);
  }
  /// For a worker that polls a NIC. `is_watched`: a quiet_watcher waits for the next event.
  [[nodiscard]] bool is_due_beside_nic(instant now, bool is_watched) const noexcept {
    return is_requested() || (!is_watched && now - polled_at_ >= interval_max);
  }
  [[nodiscard]] bool is_quiet(instant now) const noexcept { return now > busy_until_; }

  /// Call it before the system call, so that no request is lost.
  void on_poll(instant now) noexcept {
    polled_at_ = now;
    if (is_requested()) is_requested_.exchange(false, std::memory_order_acquire);
  }
  /// A socket had an event, or has sent something that may be answered.
  void on_activity(instant now) noexcept {
    active_at_ = now;
    // Each event earns one gap. The lower bound makes a whole burst necessary after a quiet time,
    // and the upper one ends the busy state soon after the last event.
    busy_until_ =
        std::clamp(busy_until_ + event_gap, now - burst_events * event_gap, now + 2 * event_gap);
  }

 private:
  /// An event is delayed by less than 1 % of the quiet time before it.
  static constexpr int quiet_time_divisor = 128;

  instant polled_at_{};
  instant active_at_{};
  instant busy_until_{};
  std::atomic<bool> is_requested_{false};
};

}  // namespace wirebird::sockets
