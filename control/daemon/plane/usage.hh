#pragma once

#include "control/daemon/plane/latency_history.hh"
#include "control/daemon/plane/memory_view.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <chrono>
#include <cstdint>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control {

/// How much of the machine wirebird uses, from /proc and from the workers' own figures. On the
/// loop.
class usage {
 public:
  /// Opens the files that it reads later. `memory` outlives this.
  usage(boost::asio::io_context& loop, std::uint64_t pid, const memory_view& memory);
  usage(const usage&) = delete;
  usage& operator=(const usage&) = delete;

  void start();
  /// In the last second; 100 is one core; one decimal.
  [[nodiscard]] double cpu_percent() const noexcept { return cpu_percent_; }
  /// Per worker: the share of the last second spent in iterations with work, 0 to 1.
  [[nodiscard]] const std::vector<double>& busy() const noexcept { return busy_; }
  [[nodiscard]] const latency_history& latencies() const noexcept { return latencies_; }
  /// Resident memory now; 0 if /proc does not tell.
  [[nodiscard]] std::uint64_t memory_bytes() const;
  /// Processor time since the start of wirebird; 0 if /proc does not tell.
  [[nodiscard]] double cpu_seconds() const { return processor_time().count(); }

 private:
  void sample();
  [[nodiscard]] std::chrono::duration<double> processor_time() const;
  void sample_workers();
  void sample_latencies();

  owned_descriptor times_;  ///< /proc/PID/stat; empty if it cannot be opened, like the next
  owned_descriptor sizes_;  ///< /proc/PID/statm
  const memory_view& memory_;
  boost::asio::steady_timer timer_;
  std::chrono::steady_clock::time_point sampled_at_;
  std::chrono::duration<double> used_{};
  double cpu_percent_ = 0;
  std::vector<protocol::plane::worker_record> workers_;  ///< as of the last sample
  std::vector<double> busy_;
  latency_history latencies_;
};

}  // namespace wirebird::control
