#pragma once

#include "control/daemon/plane/latency.hh"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

namespace wirebird::control {

/// The latencies of the messages that all workers have sent in one period.
struct latency_period {
  std::int64_t end_ns = 0;  ///< of the monotonic clock
  std::uint64_t p50_ns = 0;
  std::uint64_t p99_ns = 0;
  std::uint64_t max_ns = 0;
};

/// Turns readings of the workers' cumulative histogram into the percentiles of each period between
/// two readings, and keeps those of an hour. Periods without a message are left out. On the loop.
class latency_history {
 public:
  /// Call this about once a second.
  void add_reading(times since_start, std::int64_t now_ns);
  /// returns: the periods that have ended in the last `seconds`, oldest first.
  [[nodiscard]] std::vector<latency_period> of_last(std::size_t seconds, std::int64_t now_ns) const;

 private:
  std::optional<times> previous_;
  std::deque<latency_period> periods_;
};

}  // namespace wirebird::control
