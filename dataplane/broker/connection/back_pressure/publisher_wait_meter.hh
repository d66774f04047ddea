#pragma once

#include "dataplane/base/timer_wheel.hh"

#include <array>
#include <cstdint>

namespace wirebird::broker {

class subscriber;
struct publisher_ref;

/// Measures how long one connection stalls its publishers, reports a long stall, and enforces
/// `max_publisher_wait`. A stall consists of many short waits, so a timer samples them.
class publisher_wait_meter final : private timer {
 public:
  /// Only a leaf connection or a gateway has the last two causes.
  enum class cause : std::uint8_t { backlog, window, peer };

  publisher_wait_meter(subscriber& owner, timer_wheel& timers) noexcept
      : owner_(owner), timers_(timers) {}

  /// returns: the part of the wanted wait that the limit allows.
  [[nodiscard]] duration allow(duration wanted, instant now) noexcept;
  /// The same for a publisher of this message. Without a setting, a service whose other callers
  /// have waited too long does not wait.
  [[nodiscard]] duration allow(duration wanted, const publisher_ref&, instant now) noexcept;
  void on_wait(cause, duration length, instant now);
  void on_released(cause of) noexcept { waits_until_[static_cast<std::size_t>(of)] = {}; }
  void stop() noexcept { disarm(); }
  [[nodiscard]] bool is_stalling() const noexcept { return is_armed(); }

 private:
  void on_timer(instant now) override;
  [[nodiscard]] duration sample_interval() const noexcept;

  subscriber& owner_;
  timer_wheel& timers_;
  std::array<instant, 3> waits_until_{};  ///< by cause
  duration stalled_for_{};
  instant active_at_{};  ///< when a publisher last waited, or would have without the limit
  instant next_report_at_{};
  instant next_callers_report_at_{};
};

}  // namespace wirebird::broker
