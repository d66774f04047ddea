#pragma once

#include "dataplane/base/time.hh"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace wirebird::port {

/// Notices a transmit queue that has stopped, for which several drivers raise no event. It adds up
/// only the time in which the driver rejected packets, so neither an idle queue nor a paused
/// machine looks like one.
class send_watchdog {
 public:
  static constexpr std::chrono::seconds timeout{5};

  struct reading {
    std::uint64_t sent = 0;    ///< packets that the driver has accepted
    std::uint64_t stalls = 0;  ///< bursts of which it has accepted nothing
    bool has_link = false;
  };

  void observe(const reading& next, instant now) noexcept {
    const reading before = std::exchange(last_, next);
    const duration elapsed = now - std::exchange(read_at_, now);
    if (next.sent != before.sent || !next.has_link || !before.has_link)
      stalled_ = {};
    else if (next.stalls != before.stalls)
      stalled_ += std::min(elapsed, step_max);
  }
  [[nodiscard]] bool has_expired() const noexcept { return stalled_ >= timeout; }

 private:
  static constexpr duration step_max = std::chrono::seconds(1);

  reading last_;
  instant read_at_{};
  duration stalled_{};
};

}  // namespace wirebird::port
