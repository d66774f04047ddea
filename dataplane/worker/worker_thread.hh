#pragma once

#include "dataplane/worker/idle.hh"
#include "dataplane/worker/memory_sweeper.hh"
#include "dataplane/worker/orders.hh"
#include "dataplane/worker/resource_usage.hh"
#include "dataplane/worker/worker.hh"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <thread>

namespace wirebird::worker {

/// Resources still in use after a worker has stopped and its transports have ended. All must be
/// zero; only sessions may remain, if a peer did not take its last bytes in time.
struct leftovers {
  std::size_t frames = 0;
  std::size_t chunks = 0;
  std::size_t timers = 0;
  std::size_t sessions = 0;
};

/// Wakes a worker for which another one has a record.
class waker final : public crossing::wakeable {
 public:
  explicit waker(worker& self) noexcept : self_(self) {}
  void wake() noexcept override { self_.wake(); }

 private:
  worker& self_;
};

/// The thread that runs a worker. The main thread starts and stops it, and uses the worker only
/// before start() and after stop().
class worker_thread {
 public:
  worker_thread(worker&, idle_policy) noexcept;
  ~worker_thread();
  worker_thread(const worker_thread&) = delete;
  worker_thread& operator=(const worker_thread&) = delete;

  /// Makes the worker return unused pages of its arenas to the kernel. Before start().
  void return_unused_memory();
  /// The thread calls `prepare`, if there is one, before its first iteration. If that returns
  /// false, the thread ends at once and leaves the worker as if it had never been started.
  void start(std::function<bool()> prepare = {});
  /// Keeps the thread on one CPU. requires: start(). returns: errno; 0 when it is pinned.
  [[nodiscard]] int pin_to(unsigned cpu);
  /// Called by the main thread while the worker runs. returns: false if too many orders wait.
  [[nodiscard]] bool tell(const order&);
  [[nodiscard]] const orders& told() const noexcept { return orders_; }
  /// Prepares a stop: the worker processes the input that has arrived, and passes its messages on.
  /// Connections stay open meanwhile.
  void ask_to_finish_input();
  [[nodiscard]] bool is_finishing_input() const noexcept {
    return is_finishing_input_.load(std::memory_order_acquire);
  }
  /// Begins to stop. Workers with lanes between them end together, so call it for all of them
  /// before waiting for one.
  void ask_to_stop();
  /// Closes every session and sends its last bytes, for at most drain_time, then ends the thread.
  void stop();
  /// requires: stop() has returned.
  [[nodiscard]] const leftovers& left() const noexcept { return left_; }
  /// Any thread. A worker that never sleeps never answers.
  [[nodiscard]] resource_usage& usage() noexcept { return usage_; }

  /// How long a stopping worker waits for peers to take their last bytes.
  static constexpr duration drain_time = std::chrono::seconds(1);
  /// Upper limit of the additional time if this thread itself was stalled.
  static constexpr duration stall_max = std::chrono::seconds(3);

 private:
  void run();
  void finish_input();
  /// Iterates until `is_done`, which is told whether the iteration had work, or for `limit`.
  void iterate_until(duration limit, const std::function<bool(bool)>& is_done);
  void drain();
  void leave_others();
  void return_frames(packet_queue&);
  void iterate_once();
  /// An iteration without the rest that follows it. returns: whether there was work.
  [[nodiscard]] bool work(instant now);
  void list_for_control(instant now);
  void write_usage();
  [[nodiscard]] std::size_t available_frames() const noexcept;
  [[nodiscard]] std::uint64_t messages_taken() const noexcept;
  [[nodiscard]] bool waits_without_wake_up() const noexcept;
  void rest(instant now, bool busy);
  void sleep(duration time);
  [[nodiscard]] bool is_drained() const noexcept;

  worker& self_;
  idle idle_;
  memory_sweeper sweeper_;
  stream::job<worker_thread, &worker_thread::list_for_control> listing_{*this};
  std::uint64_t messages_taken_ = 0;  ///< count at the last check
  bool slept_at_port_ = false;        ///< before the present iteration
  waker waker_;
  std::atomic<bool> is_finishing_input_{false};
  std::atomic<bool> stopping_{false};
  std::atomic<bool> woken_{false};  ///< set when no other thread uses the transports any more
  std::size_t frames_at_start_ = 0;
  std::optional<instant> ended_at_;  ///< end of the last iteration, if nothing has happened since
  orders orders_;
  resource_usage usage_;
  leftovers left_;
  std::thread thread_;
};

}  // namespace wirebird::worker
