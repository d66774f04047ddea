#pragma once

#include "dataplane/base/counter.hh"
#include "dataplane/base/time.hh"

#include <string>
#include <vector>

namespace wirebird::accounts {
class account_table;
}
namespace wirebird::broker {
struct counters;
}
namespace wirebird::worker {
struct worker;
}

namespace wirebird::simulator {

class cost_factors;
class nic_queue;
class shared_lines;

/// Converts the counters of one worker into the time that its work has taken.
class cost_model {
 public:
  struct term {
    const char* name;  ///< several counters may share a name and its cost
    std::uint64_t picoseconds;
    const counter* count;
  };

  explicit cost_model(const cost_factors&);

  /// Without this call, only iterations and readings of the clock take time.
  void charge_for(const worker::worker&, const nic_queue&, const accounts::account_table&,
                  duration refused_subscription);
  /// Charges for the messages of links a second time; charge_for() includes them once.
  void charge_again_for_links(const broker::counters&);
  /// Adds the cache lines that the worker takes from other cores. `steered_frames`: those that
  /// another worker has received for it.
  void charge_for_lines(shared_lines&, unsigned worker, const counter& steered_frames,
                        duration transfer);
  /// No counter tells the size of a subscription, so the change of the accounts' memory stands in
  /// for one. This call leaves out the change since the last work().
  void skip_other_workers();
  /// returns: the cost of all work so far, without the overhead.
  [[nodiscard]] duration work();
  /// returns: the cost of all iterations as such, and of their readings of the clock.
  [[nodiscard]] duration overhead() const;
  [[nodiscard]] std::vector<term> terms() const;
  /// returns: the sum of all changes of the accounts' memory that work() has charged.
  [[nodiscard]] std::uint64_t table_bytes() const { return table_bytes_.value(); }

  counter iterations;
  counter clock_readings;
  counter system_call_ns;

 private:
  [[nodiscard]] term scaled(const char* name, double fitted_ns, const counter&) const;

  const cost_factors& factors_;
  term iteration_;
  term clock_reading_;
  std::vector<term> terms_;
  std::vector<const std::atomic<std::size_t>*> account_memory_;
  std::size_t seen_memory_ = 0;
  std::size_t workers_ = 1;
  counter table_bytes_;
  shared_lines* lines_ = nullptr;
  unsigned worker_ = 0;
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
