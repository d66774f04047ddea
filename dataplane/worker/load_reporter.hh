#pragma once

#include "dataplane/base/worker_loads.hh"
#include "dataplane/broker/counters.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace wirebird::worker {

/// Publishes a worker's load for the placement of new connections. On the worker's thread.
///
/// A worker is busy if it has much traffic or stays saturated. A brief load does not count, because
/// an idle worker that is preempted also seems to have work. Each value is the median of three
/// samples, which ignores a single burst.
class load_reporter {
 public:
  static constexpr duration interval = std::chrono::milliseconds(50);
  /// Messages a second, in and out. Each KiB counts as a further message.
  static constexpr std::uint64_t busy_rate = 10'000;
  static constexpr unsigned saturated_percent = 90;
  static constexpr unsigned saturated_reports_min = 5;

  /// Before the worker starts. Without this call, no report is ever due.
  void report_to(worker_loads& all, unsigned worker) noexcept {
    all_ = &all;
    worker_ = worker;
    due_at_ = {};
  }
  [[nodiscard]] bool is_due(instant now) const noexcept { return now >= due_at_; }

  /// `worked`: the time with work since the start. requires: is_due().
  void report(const broker::counters& counts, duration worked, std::size_t connections,
              instant now) noexcept {
    const duration passed = now - std::exchange(due_at_, now + interval) + interval;
    const std::uint64_t total = traffic_of(counts);
    const std::uint64_t traffic = total - std::exchange(traffic_, total);
    const duration work = std::min(worked - std::exchange(worked_, worked), passed);
    if (passed > worker_loads::report_lifetime) rates_ = percents_ = {};
    const auto milliseconds = static_cast<std::uint64_t>(passed / std::chrono::milliseconds(1));
    const std::uint64_t rate = median_with(rates_, traffic * 1000 / milliseconds);
    const auto percent = median_with(percents_, static_cast<std::uint64_t>(work / (passed / 100)));
    saturated_reports_ = percent >= saturated_percent ? saturated_reports_ + 1 : 0;
    const bool is_busy = rate >= busy_rate || saturated_reports_ >= saturated_reports_min;
    all_->publish(worker_, {is_busy, static_cast<unsigned>(percent), connections}, now);
  }

 private:
  using samples = std::array<std::uint64_t, 2>;

  [[nodiscard]] static std::uint64_t traffic_of(const broker::counters& counts) noexcept {
    return counts.in_msgs.value() + counts.out_msgs.value() +
           (counts.in_bytes.value() + counts.out_bytes.value()) / 1024;
  }
  [[nodiscard]] static std::uint64_t median_with(samples& earlier, std::uint64_t latest) noexcept {
    const auto [older, newer] = std::exchange(earlier, {earlier[1], latest});
    return std::clamp(latest, std::min(older, newer), std::max(older, newer));
  }

  instant due_at_ = never;
  worker_loads* all_ = nullptr;
  unsigned worker_ = 0;
  std::uint64_t traffic_ = 0;
  std::uint64_t saturated_reports_ = 0;  ///< in a row
  duration worked_{};
  samples rates_{};
  samples percents_{};
};

}  // namespace wirebird::worker
