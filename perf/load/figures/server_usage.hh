// What the measured server consumes, seen from outside: CPU time of its process from /proc, and
// cycles and instructions of its threads through perf_event_open where that is permitted. Also the
// load tool's own CPU time, which tells whether the generator was the limit.
#pragma once

#include "perf/load/figures/report.hh"
#include "perf/load/options.hh"
#include "perf/load/wire/open_files.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::load {

struct cpu_time {
  double seconds = 0;       // to the nanosecond
  double user_seconds = 0;  // of it, in ticks of the kernel: 10 ms for another process
};

// CPU time so far of a process and all its threads; nothing if it is gone.
[[nodiscard]] std::optional<cpu_time> cpu_time_of(int pid);
[[nodiscard]] cpu_time cpu_time_of_self();

// Counts one hardware event over all threads a process has now and their later children.
class event_counter {
 public:
  // `event`: PERF_COUNT_HW_... Falls back to user space only where the kernel may not be counted.
  event_counter(int pid, std::uint64_t event);

  // Nothing if the machine or its policy does not count this; reason() then says why.
  [[nodiscard]] std::optional<std::uint64_t> read() const;
  [[nodiscard]] bool counts_kernel() const { return counts_kernel_; }
  [[nodiscard]] const std::string& reason() const { return reason_; }

 private:
  bool open(int pid, std::uint64_t event, bool with_kernel);

  std::vector<descriptor> counters_;
  bool counts_kernel_ = true;
  std::string reason_;
};

// Takes the two ends of each measured span and reports the sum of the differences.
class usage_meter {
 public:
  // Without --server-pid only the load tool itself is watched. With JetStream and in rounds, the
  // descendants of the server count too. throws: start_error for an unknown pid.
  explicit usage_meter(const options& settings);

  // These two read /proc, which is slow. They enclose begin() and end(), and give the share of the
  // server's CPU time that it has spent in user space.
  void begin_accounting() { account(-1); }
  void end_accounting() { account(1); }
  // These two read only clocks and counters.
  void begin() { take(-1); }
  void end() { take(1); }
  // `messages`: delivered between begin() and end().
  void add_to(report& out, double seconds, std::uint64_t messages) const;

 private:
  // A process that has ended keeps its last readings.
  struct process {
    int pid;
    event_counter cycles;
    event_counter instructions;
    double seconds = 0;
    cpu_time accounted{};
  };
  // These two add the current readings to the sums, with the factor `sign`.
  void take(double sign);
  void account(double sign);

  std::vector<process> servers_;
  double own_seconds_ = 0;
  double server_seconds_ = 0;
  double cycles_ = 0;
  double instructions_ = 0;
  bool has_events_ = true;
  cpu_time accounted_;
};

}  // namespace wirebird::load
