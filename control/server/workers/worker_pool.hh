#pragma once

#include "control/os/step_sequence.hh"
#include "control/server/log/line_limit.hh"
#include "control/server/log/log.hh"
#include "control/server/network/counter_sums.hh"
#include "control/server/placement/memory_budget.hh"
#include "control/server/placement/placement.hh"
#include "control/server/workers/allocator.hh"
#include "control/server/workers/client_ids.hh"
#include "control/server/workers/event_log.hh"
#include "dataplane/worker/worker.hh"
#include "dataplane/worker/worker_thread.hh"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::agent {

[[nodiscard]] allocator::free_pages free_pages_of(const config::options&) noexcept;

/// All workers of a server, for its main thread: creates them, sends them orders and ends them.
class worker_pool {
 public:
  worker_pool(event_loop& loop, log& sink, event_feed& feed)
      : loop_(loop), log_(sink), feed_(feed) {}

  /// Creates the planned workers with `arena_bytes` each, in memory near their CPUs. They read
  /// `first`, which must stay until they have their next snapshot or have ended, and the options
  /// that a reload cannot change. returns: one sentence on why it failed, or an empty text.
  [[nodiscard]] std::string make(const placement&, const worker::snapshot& first,
                                 const config::options&, std::size_t arena_bytes);
  /// requires: make().
  [[nodiscard]] std::vector<worker::worker*> all() const;

  /// No worker runs before all are pinned and any prefaulting is done, because a real-time worker
  /// would keep its CPU from the main thread, or from kernel threads that prefaulting waits for.
  /// With `prefault_bytes`, it returns when the memory is populated, within the budget. Otherwise
  /// unused memory returns to the kernel from now on, unless the workers spin.
  /// Call it after the server has given up its privileges and left the workers' CPUs.
  /// throws: std::system_error if a thread cannot be started; no worker runs then.
  void start(std::size_t prefault_bytes, const memory_budget&, std::size_t heap_bytes_max,
             const placement&);
  /// Sends an order to all workers, without waiting.
  void send(const worker::order&);
  /// Calls the task when the workers have applied the orders so far, or when one of them hangs.
  void when_confirmed(event_loop::task done) { confirmations_.then(std::move(done)); }
  /// Runs the tasks that are due. Call it in each turn.
  void serve();
  /// No such task is left.
  [[nodiscard]] bool is_confirmed() const noexcept { return confirmations_.empty(); }
  /// Only for the start of the server.
  void wait_for_confirmation() { static_cast<void>(confirmations_.finish()); }
  [[nodiscard]] bool have_obeyed() const;
  /// Sends an empty order without waiting. returns: false, and sends none, while a worker has not
  /// carried out the previous one.
  [[nodiscard]] bool probe();
  /// The worker announces the addresses of its NIC again. This call does not wait for that.
  void announce_addresses(unsigned worker);
  /// The sum over all workers.
  [[nodiscard]] lame_duck::worker_progress leave_progress() const;
  /// Turns waiting events into lines of the log and events for wirebird-control.
  /// returns: the time at which the next call is due even without a wake-up.
  instant write_events();
  /// The same at the end, with the numbers of omitted errors. requires: stop().
  void write_last_events();
  /// Whether write_events() is due again soon even without a new event.
  [[nodiscard]] bool has_more_to_tell() const noexcept { return errors_.has_more_to_tell(); }
  /// Whether workers pass on events that only the debug log shows.
  void show_debug(bool wanted);
  /// The descriptors that become readable when events wait.
  [[nodiscard]] std::vector<int> descriptors() const;
  /// The resources that the workers reported last; requests the next report.
  [[nodiscard]] counter_sums in_use();
  /// Returns when all workers have processed the input that has arrived, or have given up.
  /// Meanwhile it calls `turn` for the work of the main thread that this input may wait for.
  void finish_input(const std::function<void()>& turn);
  /// Ends all threads.
  void stop();
  /// requires: stop().
  [[nodiscard]] counter_sums counters() const;
  [[nodiscard]] counter_sums leftovers() const;

 private:
  /// One worker and the main thread's objects for it.
  struct member {
    member(worker_pool&, const worker::worker_options&, const worker::snapshot&,
           worker::idle_policy);

    event_log events;
    worker::worker self;
    worker::worker_thread thread;
    std::deque<worker::order> backlog;  ///< orders for which its queue had no room
  };

  void pin(const std::vector<hardware_thread>& to);
  void send_backlog();
  void write_left_out(instant now);

  event_loop& loop_;
  step_sequence confirmations_{loop_};
  log& log_;
  line_limit errors_;
  event_feed& feed_;
  client_ids ids_;
  config::idle_strategy idle_{};
  allocator::free_pages free_pages_{};
  std::unique_ptr<crossing::mesh> mesh_;
  std::vector<std::unique_ptr<member>> workers_;
};

}  // namespace wirebird::agent
