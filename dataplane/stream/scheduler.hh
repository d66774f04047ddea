#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

/// How a worker divides its time.
///
/// An iteration polls the lanes and transports, which wake tasks. Lanes and interactive tasks run
/// first, for a long slice at most. The deadline then moves once: it is one slice away, or as far
/// as that first part took, but within three long slices of its start. Until then, the class that
/// has used the least time runs its tasks. New interactive tasks run between these turns. If the
/// first part has left some over, they compete as a class that has already used its time there.
/// One step runs even after the deadline, so every class progresses on a slow or preempted worker.
/// Each task defines the size of its step, unless several tasks share a size below.
///
/// Back-pressure decides whether a task may run: a paused connection is not woken for its input.
namespace wirebird::stream {

enum class work_class : std::uint8_t {
  interactive,  ///< input of quiet connections, and the output that it causes
  flush,        ///< gathered output that the broker passes to the transports
  input,        ///< input of busy connections, and unfinished fan-outs
  send,         ///< backlogs that a transport sends when their windows open
  transition,   ///< connections that open, close or end a silence, often thousands at once
  background,   ///< monitoring, reviews after a reload, lists of interest
};

namespace policy {

using namespace std::chrono_literals;

/// Slices are short while a quiet connection is active, and otherwise long, which is cheaper.
inline constexpr duration short_slice = 30us;
inline constexpr duration long_slice = 240us;
/// A connection is active for this long after its last input.
inline constexpr duration active_time = 250ms;
/// Interactive steps between two readings of the clock. A lone message needs fewer.
inline constexpr unsigned untimed_steps = 8;
/// The first transitions and small outputs of an iteration are no crowd, and count as interactive.
inline constexpr unsigned prompt_transitions = 4;
inline constexpr unsigned prompt_outputs = 8;
/// Steps that free much memory get this many shares of time, so that input cannot outrun them.
inline constexpr int urgent_shares = 6;
/// A read that costs more than its predecessors ends this long after the deadline.
inline constexpr duration overrun_max = long_slice / 2;
/// Narrow deliveries between two readings of the clock, and the bytes that count as one delivery.
inline constexpr std::ptrdiff_t untimed_deliveries = 512;
inline constexpr std::size_t bytes_per_delivery = 512;
/// A fan-out to more subscribers is wide, and reads the clock after each stride of this length.
inline constexpr std::size_t narrow_steps = 64;
/// Changes of the subject table, and slots of a walk over it, between two readings of the clock.
inline constexpr std::size_t changes_per_step = 16;
inline constexpr std::uint32_t slots_per_step = 32;
/// Timers of sessions that fire in one iteration. A login timeout takes up to 50 us.
inline constexpr std::size_t timers_max = 2;

/// A direction of a connection is busy above 2 MB/s, after a burst of 16 KiB. Small batches do not
/// count, so a client that awaits each reply stays quiet. A message of output counts as 1 KiB.
inline constexpr duration busy_time_per_byte = 512ns;
inline constexpr duration busy_burst = 16 * 1024 * busy_time_per_byte;
inline constexpr duration busy_time_max = 100ms;
inline constexpr std::size_t small_batch_bytes = 2048;
inline constexpr std::size_t output_message_bytes = 1024;

/// Output of this size is worth the system call that sends it.
inline constexpr std::size_t large_output_bytes = 16 * 1024;
/// While more input follows, output for a busy subscriber gathers up to a size or an age.
struct gathering {
  std::size_t bytes = 0;
  duration age{};
};
inline constexpr gathering narrow_gathering{224 * 1024, 3ms};
inline constexpr gathering wide_gathering{32 * 1024, 10ms};  ///< of wide fan-outs
/// While this much output of wide fan-outs is unflushed, their clients pause for a time per byte.
inline constexpr std::size_t wide_unflushed_bytes_max = 2 * wide_gathering.bytes;
inline constexpr duration wide_pause_per_byte = 1ns;
/// Large output is also due when this much has gathered behind it, before it leaves the CPU cache.
inline constexpr std::uint32_t gathered_total_max = 1280 * 1024;
/// Output of narrow fan-outs becomes interactive at this size, or at this part of max_pending.
inline constexpr std::size_t unflushed_bytes_max = 320 * 1024;
inline constexpr std::uint64_t unflushed_fraction_of_pending = 16;

}  // namespace policy

/// The real time in a worker's thread, and a deterministic time in a simulation. Only differences
/// between readings have a meaning, also between those of different workers.
class work_clock {
 public:
  [[nodiscard]] virtual instant read() noexcept = 0;

 protected:
  ~work_clock() = default;
};

struct task_tag;

/// Work that waits for time. A task leaves its queue when it is destroyed.
class task : public list_hook<task_tag> {
 public:
  /// Does a bounded amount of work, or loops while scheduler::has_time(). It wakes the task again
  /// if more remains, and may destroy the task.
  virtual void step(instant now) = 0;
  [[nodiscard]] bool is_queued() const noexcept { return is_linked(); }
  void dequeue() noexcept { unlink(); }

 protected:
  virtual ~task() = default;

 private:
  friend class scheduler;
  work_class deferred_as_{};
};
using task_list = intrusive_list<task, task_tag>;

/// A task whose step is a member function of its owner.
template <typename Owner, void (Owner::*Step)(instant)>
class job final : public task {
 public:
  explicit job(Owner& owner) noexcept : owner_(owner) {}
  void step(instant now) override { (owner_.*Step)(now); }

 private:
  Owner& owner_;
};

/// Owns the time of one worker, on its thread. It outlives its tasks, and the clock outlives it.
class scheduler {
 public:
  explicit scheduler(work_clock& clock) noexcept : clock_(clock) {}

  /// Begins an iteration.
  void begin(instant now) noexcept {
    now_ = now;
    ++iteration_;
    deadline_ = never;
    lane_time_ = {};
    transitions_ = outputs_ = 0;
    has_run_ = is_sliced_ = false;
    if (!deferred_.empty()) wake_deferred();
  }
  /// The lanes had records. Beside quiet clients their time counts against the slice of input,
  /// because workers would otherwise lengthen each other's iterations.
  void after_lanes() noexcept;
  void run_interactive() {
    if (!has(work_class::interactive)) return;
    has_run_ = true;
    const instant entered = time_;
    queues_[index_of(work_class::interactive)].pop_front().step(now_);
    if (has(work_class::interactive)) continue_interactive(entered);
  }
  /// The same between two bursts of received frames. end_bursts() has to follow the last burst.
  void run_between_bursts() {
    is_between_bursts_ = true;
    run_interactive();
    is_between_bursts_ = false;
  }
  void end_bursts() noexcept { queues_[index_of(work_class::interactive)].splice_back(postponed_); }
  /// Runs tasks until the deadline. Before each turn of a class, `send` passes on finished output.
  void run(const auto& send) {
    run_interactive();
    const bool is_overloaded = has(work_class::interactive);
    while (may_have_turns_ && has_turn()) {
      send();
      take_turn();
      if (!is_overloaded) run_interactive();
    }
  }
  /// Whether a task waits, so that the worker must not sleep.
  [[nodiscard]] bool has_work() const noexcept {
    return has(work_class::interactive) || !deferred_.empty() || may_have_turns_;
  }
  [[nodiscard]] bool has(work_class of) const noexcept { return !queues_[index_of(of)].empty(); }
  [[nodiscard]] bool has_run() const noexcept { return has_run_; }
  [[nodiscard]] instant exact_time() const noexcept { return clock_.read(); }
  [[nodiscard]] instant now() const noexcept { return now_; }
  [[nodiscard]] std::uint64_t iteration() const noexcept { return iteration_; }

  /// Queues the task. Like defer(), it leaves a queued task where it is.
  void wake(task& ready, work_class as = work_class::interactive) noexcept {
    if (ready.is_queued()) return;
    queues_[index_of(as)].push_back(ready);
    if (as != work_class::interactive) may_have_turns_ = true;
  }
  /// Wakes the task in the next iteration, because it waits for something that a poll brings.
  void defer(task& waiting, work_class as = work_class::interactive) noexcept {
    if (waiting.is_queued()) return;
    waiting.deferred_as_ = as;
    deferred_.push_back(waiting);
  }
  /// A transport wakes every ready connection as interactive, and its step begins with this call.
  /// returns: true if the connection now waits in its own class, so that the step has to return.
  [[nodiscard]] bool reassign(task& running, work_class own) noexcept {
    if (own == work_class::interactive || running_ != work_class::interactive) return false;
    if (own == work_class::transition && ++transitions_ <= policy::prompt_transitions) return false;
    wake(running, own);
    return true;
  }
  /// Whether output that no interactive task has caused may count as interactive.
  [[nodiscard]] bool admits_output(std::size_t bytes) noexcept {
    return bytes < policy::large_output_bytes && ++outputs_ <= policy::prompt_outputs;
  }

  // For the running step.
  [[nodiscard]] bool is_between_bursts() const noexcept { return is_between_bursts_; }
  /// Repeats the step after the last burst. requires: is_between_bursts().
  void postpone(task& running) noexcept {
    WIREBIRD_ASSERT(is_between_bursts());
    postponed_.push_back(running);
  }
  [[nodiscard]] bool has_time() noexcept { return read_clock() < deadline_; }
  [[nodiscard]] bool is_overdue() noexcept {
    return is_overdue_ = !has_time() && time_ - deadline_ >= policy::overrun_max;
  }
  [[nodiscard]] bool is_interactive() const noexcept { return running_ == work_class::interactive; }
  /// Whether an interactive task that is woken now would be the next one to run.
  [[nodiscard]] bool runs_alone() const noexcept {
    return !has(work_class::interactive) && is_interactive() && !is_between_bursts_;
  }
  /// Whether the bytes that a handler is being offered come from a busy connection.
  [[nodiscard]] bool is_input_busy() const noexcept { return is_input_busy_; }
  [[nodiscard]] bool has_quiet_clients() const noexcept { return now_ < quiet_until_; }
  /// The step frees much memory: see policy::urgent_shares.
  void mark_urgent() noexcept { is_urgent_ = true; }
  /// Memory is about to run out, so the turn of the step's class may take a long slice.
  void mark_shortage() noexcept { is_urgent_ = is_short_of_memory_ = true; }
  /// Ends the turn of the step's class, because an interactive task cannot wait.
  void preempt() noexcept { is_preempted_ = true; }
  /// Counts time that the step causes later in this iteration.
  void charge(duration time) noexcept {
    if (deadline_ == never) read_clock();
    charged_ += time;
  }

 private:
  friend class input_meter;
  static constexpr std::size_t classes = static_cast<std::size_t>(work_class::background) + 1;

  static constexpr std::size_t index_of(work_class of) noexcept {
    return static_cast<std::size_t>(of);
  }
  [[nodiscard]] duration slice() const noexcept {
    return has_quiet_clients() ? policy::short_slice : policy::long_slice;
  }
  instant read_clock() noexcept {
    time_ = clock_.read() + charged_;
    if (deadline_ == never) deadline_ = time_ + policy::long_slice;
    return time_;
  }
  [[nodiscard]] bool has_turn() noexcept;
  void wake_deferred() noexcept;
  void continue_interactive(instant entered);
  void take_turn();

  work_clock& clock_;
  std::array<task_list, classes> queues_;
  std::array<duration, classes> used_{};  ///< beyond the class that was chosen last
  task_list deferred_;
  task_list postponed_;
  instant now_{};
  instant quiet_until_ = instant::min();
  instant time_{};            ///< the last reading of the clock
  instant deadline_ = never;  ///< set by the first reading of an iteration
  duration charged_{};
  duration lane_time_{};
  std::uint64_t iteration_ = 0;
  unsigned transitions_ = 0;
  unsigned outputs_ = 0;
  bool has_run_ = false;
  bool is_sliced_ = false;  ///< the turns of this iteration have begun
  bool may_have_turns_ = false;
  bool is_between_bursts_ = false;
  bool is_input_busy_ = false;
  bool is_urgent_ = false;
  bool is_short_of_memory_ = false;
  bool is_preempted_ = false;
  bool is_overdue_ = false;  ///< the last result of is_overdue()
  work_class running_ = work_class::interactive;
};

/// The one definition of "busy": a leaky bucket for one direction of a connection.
class rate_meter {
 public:
  void add(std::size_t batch_bytes, instant now) noexcept {
    if (batch_bytes <= policy::small_batch_bytes) return;
    const duration added = static_cast<duration::rep>(batch_bytes) * policy::busy_time_per_byte;
    busy_until_ = std::min(std::max(busy_until_, now - policy::busy_burst) + added,
                           now + policy::busy_time_max);
  }
  void saturate(instant now) noexcept { busy_until_ = now + policy::busy_time_max; }
  [[nodiscard]] bool is_busy(instant now) const noexcept { return now <= busy_until_; }

 private:
  instant busy_until_ = instant::min();
};

/// Decides the class of a connection's input, and how many bytes make one step.
class input_meter {
 public:
  /// A connection is still opening until its peer has been answered.
  void on_output() noexcept { is_answered_ = active_until_ != instant::min(); }
  /// The peer keeps filling its window, so it is busy however little the window lets through.
  void on_throttled(instant now) noexcept { rate_.saturate(now); }
  [[nodiscard]] work_class class_at(instant now, bool is_ending) const noexcept {
    if (rate_.is_busy(now)) return work_class::input;
    const bool is_active = is_answered_ && now < active_until_ && !is_ending;
    return is_active ? work_class::interactive : work_class::transition;
  }
  /// Whether so many unread bytes are lone input: a small batch of a quiet connection, whose output
  /// no waiting task could add to.
  [[nodiscard]] bool is_lone(const scheduler& tasks, std::size_t bytes) const noexcept {
    return tasks.runs_alone() && bytes <= policy::small_batch_bytes && !rate_.is_busy(tasks.now_);
  }
  /// returns: the bytes that the handler is expected to process in a little more than a slice.
  [[nodiscard]] std::size_t quantum(const scheduler&) const noexcept;

  /// Calls `offer`, which passes `bytes` new bytes to the handler and returns false if the handler
  /// has paused. Such a step shows the cost of a byte only if the pause was for lack of time.
  void measure(scheduler& tasks, std::size_t bytes, const auto& offer) {
    active_until_ = tasks.now_ + policy::active_time;
    rate_.add(bytes, tasks.now_);
    const bool is_timed = bytes > policy::small_batch_bytes;
    tasks.is_input_busy_ = rate_.is_busy(tasks.now_);
    if (!tasks.is_input_busy_ && tasks.running_ != work_class::background)
      tasks.quiet_until_ = active_until_;
    const instant began = is_timed ? tasks.read_clock() : instant{};
    if ((offer() || std::exchange(tasks.is_overdue_, false)) && is_timed)
      learn_cost(bytes, tasks.read_clock() - began);
    tasks.is_input_busy_ = false;
  }

 private:
  void learn_cost(std::size_t bytes, duration time) noexcept;

  rate_meter rate_;
  instant active_until_ = instant::min();
  std::uint32_t ns_per_kib_ = 4096;
  bool is_answered_ = false;
};

}  // namespace wirebird::stream
