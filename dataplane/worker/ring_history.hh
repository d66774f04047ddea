#pragma once

#include "dataplane/base/time.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace wirebird::worker {

/// The depths of a worker's NIC rings over the last 15 to 30 s, so that a scrape misses no burst.
class ring_history {
 public:
  struct sample {
    std::uint64_t receive_frames = 0;
    std::uint64_t send_bytes = 0;
    std::uint64_t dropped_frames = 0;
  };

  /// returns: the peaks of the depths, and the sum of the drops.
  [[nodiscard]] sample add(const sample& latest, instant now) noexcept {
    if (now >= period_end_) {
      period_end_ = now + period;
      previous_ = std::exchange(current_, {});
    }
    current_ = merged(current_, latest);
    return merged(previous_, current_);
  }

 private:
  static constexpr duration period = std::chrono::seconds(15);

  static sample merged(const sample& one, const sample& other) noexcept {
    return {std::max(one.receive_frames, other.receive_frames),
            std::max(one.send_bytes, other.send_bytes), one.dropped_frames + other.dropped_frames};
  }

  sample current_;
  sample previous_;
  instant period_end_{};
};

}  // namespace wirebird::worker
