#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/limits.hh"

#include <utility>

namespace wirebird::broker {

/// Remembers the last stall: the worker did not run for more than worker_pause_max. A timer that is
/// late because many timers are due is no stall.
class stall_detector {
 public:
  /// Once per iteration, at its begin.
  void note(instant now) noexcept {
    const instant before = std::exchange(last_, now);
    if (now - before <= worker_pause_max) return;
    begin_ = before;
    end_ = now;
  }
  /// returns: whether a deadline ended during the stall.
  [[nodiscard]] bool was_stalled_at(instant deadline) const noexcept {
    return deadline >= begin_ && end_ - deadline > worker_pause_max;
  }

 private:
  instant last_{};
  instant begin_{};
  instant end_{};
};

}  // namespace wirebird::broker
