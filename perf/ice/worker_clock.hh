#pragma once

#include <chrono>
#include <cstddef>
#include <ctime>

namespace wirebird::ice {

/// The C library's clock_gettime(), which preload.cc hides.
int system_clock_gettime(clockid_t, timespec*) noexcept;

/// The time that the worker sees. It stands still while the model runs, and while the thread does
/// not have its CPU. It belongs to the worker's thread.
///
/// Under Callgrind, real time means nothing. There it advances by fixed costs, so that the counts
/// hardly depend on the machine or its load, and it stops the counting instead.
class worker_clock {
 public:
  worker_clock() noexcept;

  [[nodiscard]] std::chrono::nanoseconds read() noexcept;
  /// returns: the time at which it has stopped.
  [[nodiscard]] std::chrono::nanoseconds stop() noexcept;
  void resume() noexcept;
  /// The worker has received or sent packets.
  void on_packets(unsigned count, std::size_t sent_bytes) noexcept;

  // These require a stopped clock.
  void begin_counting() noexcept;
  void end_counting() noexcept;
  /// Leaves the CPU to the server's other threads for a moment, which passes on this clock too.
  void sleep() noexcept;

 private:
  /// returns: how long the thread has run since the last call.
  std::chrono::nanoseconds lap() noexcept;

  bool is_stepped_;
  bool is_counting_ = false;
  std::chrono::nanoseconds time_;
  std::chrono::nanoseconds lap_start_;  ///< by the system's clock
  std::chrono::nanoseconds off_cpu_;    ///< the system's clock minus the thread's, when last read
};

}  // namespace wirebird::ice
