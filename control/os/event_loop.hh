#pragma once

#include "dataplane/base/time.hh"

#include <algorithm>
#include <functional>
#include <memory>
#include <thread>
#include <utility>

namespace wirebird::agent {

/// The event loop of one thread. It hides Boost.Asio, whose headers are slow to compile. The loop
/// alternates between the callbacks of events and a *turn*, in which its owner acts on the new
/// state. Only post() and wake() are thread-safe.
class event_loop {
 public:
  using task = std::function<void()>;
  /// Destroying a handle cancels its operation. The loop outlives all handles.
  using handle = std::shared_ptr<void>;

  /// throws: std::system_error if the process has no free descriptors.
  event_loop();
  ~event_loop();

  [[nodiscard]] static instant now() noexcept {
    return instant(std::chrono::steady_clock::now().time_since_epoch());
  }
  void post(task);
  [[nodiscard]] handle at(instant, task);
  /// Causes a turn.
  void wake();
  /// The next turn begins by that time, even without an event. Each turn has to repeat the request.
  void wake_at(instant time) noexcept { next_turn_ = std::min(next_turn_, time); }
  void wake_in(duration time) noexcept { wake_at(now() + time); }

  /// Runs the loop on this thread until a turn returns true. returns: false after the deadline.
  bool run_until(const std::function<bool()>& turn, instant deadline = never);
  /// Runs the loop on a new thread. throws: std::system_error.
  void start_thread(const char* name, task turn);
  /// Ends that thread after the tasks that were posted so far.
  void stop_thread();
  [[nodiscard]] bool has_thread() const noexcept { return thread_.joinable(); }

 private:
  friend class descriptor_watch;
  struct context;

  std::unique_ptr<context> context_;
  instant next_turn_ = never;
  bool is_stopping_ = false;
  std::thread thread_;
};

/// While a descriptor is ready, the loop calls `on_ready` once before each turn. The descriptor
/// becomes non-blocking, and must stay open as long as it is watched.
class descriptor_watch {
 public:
  static constexpr unsigned readable = 1, writable = 2;

  descriptor_watch(event_loop& loop, int descriptor, event_loop::task on_ready = {})
      : loop_(loop), on_ready_(std::move(on_ready)) {
    set(descriptor);
  }
  descriptor_watch(descriptor_watch&&) noexcept = default;
  /// `descriptor`: -1 for none.
  void set(int descriptor, unsigned events = readable);

 private:
  struct registration;

  event_loop& loop_;
  event_loop::task on_ready_;
  std::pair<int, unsigned> watched_{-1, 0};
  std::shared_ptr<registration> registration_;
};

}  // namespace wirebird::agent
