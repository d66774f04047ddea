#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/base/worker_loads.hh"
#include "dataplane/worker/counters.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace wirebird::broker {
struct counters;
}

namespace wirebird::worker {

/// Publishes a worker's load and links for the placement of new connections, and notices when
/// routes saturate the worker. On the worker's thread.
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
  /// Routes saturate a worker if they carry this part of its traffic for a whole period. A message
  /// between a route and a client counts once for each, so such a worker shows only 50 %.
  static constexpr unsigned route_percent_min = 33;
  static constexpr duration saturation_period = std::chrono::seconds(2);
  static constexpr duration warning_interval = std::chrono::minutes(1);

  /// What a worker has done since its start.
  struct totals {
    const broker::counters& counts;
    duration worked{};
    std::size_t connections = 0;
    bool has_engine = false;  ///< the storage engine's link, whose traffic has no counter
  };

  /// Before the worker starts. Without this call, no report is ever due.
  void report_to(worker_loads& all, unsigned worker) noexcept {
    all_ = &all;
    worker_ = worker;
    due_at_ = {};
  }
  [[nodiscard]] bool is_active() const noexcept { return all_ != nullptr; }
  [[nodiscard]] bool is_due(instant now) const noexcept { return now >= due_at_; }

  /// requires: is_active().
  void report_links(const worker_loads::link_counts& open) noexcept {
    WIREBIRD_ASSERT(is_active());
    if (std::exchange(links_, open) != open) all_->publish_links(worker_, open);
  }
  /// requires: is_due(). returns: a warning for the log, at most once in warning_interval.
  [[nodiscard]] std::optional<std::string> report(const totals&, instant now);

  [[nodiscard]] const counters& counts() const noexcept { return counts_; }

 private:
  /// The growth of a total per second, as the median of three intervals.
  class median_rate {
   public:
    [[nodiscard]] std::uint64_t update(std::uint64_t total, duration passed) noexcept;

   private:
    std::uint64_t total_ = 0;
    std::array<std::uint64_t, 2> earlier_{};
  };

  /// returns: whether a whole saturation_period has just ended.
  [[nodiscard]] bool ends_saturated_period(bool is_saturated, instant now) noexcept;

  instant due_at_ = never;
  worker_loads* all_ = nullptr;
  worker_loads::link_counts links_;
  unsigned worker_ = 0;
  std::uint64_t saturated_reports_ = 0;  ///< in a row
  median_rate traffic_;
  median_rate link_traffic_;
  median_rate route_traffic_;
  median_rate work_;
  instant saturated_since_ = never;  ///< by routes
  instant warns_from_ = instant::min();
  counters counts_;
};

}  // namespace wirebird::worker
