// The threads of one run. Each has its own wire and its share of the clients, and all run the same
// function. They meet between the phases of a run, and otherwise take no lock.
#pragma once

#include "perf/load/figures/server_usage.hh"
#include "perf/load/options.hh"
#include "perf/load/run/progress_board.hh"
#include "perf/load/run/tally.hh"

#include <cstddef>
#include <functional>
#include <memory>

namespace wirebird::load {

class load_thread {
 public:
  struct shared_state;

  load_thread(shared_state& shared, std::size_t index, tally& result)
      : shared_(shared), index_(index), result_(result) {}

  [[nodiscard]] std::size_t index() const { return index_; }
  [[nodiscard]] std::size_t count() const;
  /// Clients go to the threads in turn.
  [[nodiscard]] bool owns(std::size_t client) const { return client % count() == index_; }
  [[nodiscard]] progress_board& board() const;
  [[nodiscard]] tally& result() const { return result_; }
  /// How long a wait for sockets may take: `usual`, unless progress on other threads matters.
  [[nodiscard]] nanoseconds patience(nanoseconds usual) const;

  /// Waits for all other threads, and calls `meanwhile` to serve its clients, or else sleeps. If
  /// another thread has thrown, this one ends too. returns: the time at which the last one came.
  nanoseconds meet(const std::function<void()>& meanwhile = {});
  /// A broken connection ends the run on all threads.
  void stop_all();
  [[nodiscard]] bool is_stopped() const;

  /// These two take the counts so far, and give result() the differences and the generator's load.
  void begin_measuring(message_counts);
  void end_measuring(message_counts);

  /// The same in four steps, for loads that time messages which are under way at the boundaries.
  /// The outer steps read /proc, which would delay such a message, so they belong before the first
  /// message and after the last. The inner steps read only clocks and counters. A run that stops
  /// its clock in between repeats the four steps, and result() gets the sums.
  void begin_accounting();
  void mark_begin(message_counts);
  void mark_end(message_counts);
  void end_accounting();

 private:
  shared_state& shared_;
  std::size_t index_;
  tally& result_;
  message_counts counts_at_begin_;
  thread_times times_at_begin_;
  thread_times times_measured_;
  thread_times accounted_from_;
  thread_times times_accounted_;
  int cpu_ = 0;  ///< at the begin
};

/// Runs `work` on --threads threads, but at most on `clients`. The calling thread is the first, and
/// reads `usage`. returns: the merged tallies. Throws what the first failing thread has thrown.
[[nodiscard]] std::unique_ptr<tally> run_on_threads(const options&, std::size_t clients,
                                                    usage_meter& usage,
                                                    const std::function<void(load_thread&)>& work);

/// Checks that each thread's CPU of --pin exists, and moves the caller to the first.
/// throws: start_error.
void pin_first_thread(const options&);

}  // namespace wirebird::load
