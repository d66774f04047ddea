#pragma once

#include "dataplane/base/counter.hh"
#include "dataplane/base/time.hh"

#include <string>
#include <vector>

namespace wirebird::worker {
struct worker;
}

namespace wirebird::simulator {

class nic_queue;

/// Converts the counters of one worker into the time that its work has taken.
class cost_model {
 public:
  struct term {
    const char* name;  ///< several counters may share a name and its cost
    std::uint64_t picoseconds;
    const counter* count;
  };

  /// Without this call, only iterations and readings of the clock take time.
  void charge_for(const worker::worker&, const nic_queue&);
  /// returns: the cost of all work so far, without the overhead.
  [[nodiscard]] duration work() const;
  /// returns: the cost of all iterations as such, and of their readings of the clock.
  [[nodiscard]] duration overhead() const;
  [[nodiscard]] std::vector<term> terms() const;

  counter iterations;
  counter clock_readings;
  counter system_call_ns;

 private:
  std::vector<term> terms_;
};

/// Brackets each iteration of a node's worker, so that perf/ can measure its real cost.
class iteration_observer {
 public:
  virtual void before_iteration(const cost_model&) = 0;
  virtual void after_iteration(const cost_model&) = 0;

  static inline iteration_observer* installed = nullptr;

 protected:
  ~iteration_observer() = default;
};

}  // namespace wirebird::simulator
