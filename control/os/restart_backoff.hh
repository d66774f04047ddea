#pragma once

#include "dataplane/base/time.hh"

#include <algorithm>

namespace wirebird::agent {

/// Spaces the starts of a supervised process. The interval between two starts doubles with each
/// failure, and is the shortest again once a process has outlived the longest interval.
class restart_backoff {
 public:
  restart_backoff(duration shortest, duration longest) noexcept
      : shortest_(shortest), longest_(longest), interval_(shortest) {}

  void on_start(instant now) noexcept { started_at_ = now; }
  /// The process has ended, or could not be started. returns: when to start the next one.
  [[nodiscard]] instant on_failure(instant now) noexcept {
    if (now - started_at_ >= longest_) reset();
    const instant due = std::max(now, started_at_ + interval_);
    interval_ = std::min(2 * interval_, longest_);
    return due;
  }
  /// Forgets the failures so far.
  void reset() noexcept { interval_ = shortest_; }

 private:
  duration shortest_;
  duration longest_;
  duration interval_;
  instant started_at_{};
};

}  // namespace wirebird::agent
