#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/connection/output/flushed_ages.hh"
#include "protocol/plane/histogram.hh"

#include <algorithm>
#include <array>
#include <cstdint>

namespace wirebird::worker {

/// Counts times in the buckets of protocol/plane/histogram.hh.
class time_histogram {
 public:
  void add(duration time, std::uint64_t count = 1) noexcept {
    const auto ns = static_cast<std::uint64_t>(std::max(time, duration::zero()).count());
    counts_[protocol::plane::histogram_bucket(ns)] += count;
  }
  [[nodiscard]] const std::array<std::uint64_t, protocol::plane::histogram_buckets>& counts()
      const noexcept {
    return counts_;
  }

 private:
  std::array<std::uint64_t, protocol::plane::histogram_buckets> counts_{};
};

/// Measures how busy a worker is and how long messages stay in it. On the worker's thread.
///
/// The latency of a message begins with the clock reading just before the worker received its last
/// bytes. It ends with the clock reading after the iteration that passed it to the transport has
/// flushed all output. So it includes parsing, matching, fan-out, and waiting for other messages,
/// other workers and budgets. It excludes the time in the device before the poll, and the time
/// behind a peer's closed window. Each subscriber counts.
class load_meter {
 public:
  /// After every iteration with work.
  void on_busy(instant begin, instant end, broker::flushed_ages& given) noexcept {
    const duration time = end - begin;
    ++loops_;
    busy_ += time;
    loop_max_ = std::max(loop_max_, time);
    loop_.add(time);
    given.take(
        [&](instant received, std::uint64_t messages) { latency_.add(end - received, messages); });
  }

  /// After every step of status_writer.
  void on_listing(duration time) noexcept {
    listing_ += time;
    listing_max_ = std::max(listing_max_, time);
    listing_steps_.add(time);
  }

  [[nodiscard]] std::uint64_t loops() const noexcept { return loops_; }
  [[nodiscard]] duration busy() const noexcept { return busy_; }
  [[nodiscard]] duration loop_max() const noexcept { return loop_max_; }
  [[nodiscard]] const time_histogram& loop() const noexcept { return loop_; }
  [[nodiscard]] const time_histogram& latency() const noexcept { return latency_; }
  [[nodiscard]] duration listing() const noexcept { return listing_; }
  [[nodiscard]] duration listing_max() const noexcept { return listing_max_; }
  [[nodiscard]] const time_histogram& listing_steps() const noexcept { return listing_steps_; }

 private:
  std::uint64_t loops_ = 0;
  duration busy_{};
  duration loop_max_{};
  time_histogram loop_;
  time_histogram latency_;
  duration listing_{};
  duration listing_max_{};
  time_histogram listing_steps_;
};

}  // namespace wirebird::worker
