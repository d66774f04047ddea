#include "perf/ice/worker_clock.hh"

#include <algorithm>
#include <atomic>
#include <utility>

#include <dlfcn.h>
#include <unistd.h>
#include <valgrind/callgrind.h>

namespace wirebird::ice {

namespace {

using std::chrono::nanoseconds;

/// A shorter lap is taken to have had no preemption, which saves a system call.
constexpr nanoseconds suspicious_lap{10'000};
// The steps under Callgrind are of the order of a worker's real costs.
constexpr nanoseconds reading_step{250};
constexpr nanoseconds packet_step{500};
constexpr std::size_t bytes_per_nanosecond = 4;

nanoseconds time_of(clockid_t clock) noexcept {
  timespec time{};
  system_clock_gettime(clock, &time);
  return std::chrono::seconds(time.tv_sec) + nanoseconds(time.tv_nsec);
}

}  // namespace

int system_clock_gettime(clockid_t clock, timespec* time) noexcept {
  static auto* const original =
      reinterpret_cast<int (*)(clockid_t, timespec*)>(dlsym(RTLD_NEXT, "clock_gettime"));
  return original(clock, time);
}

worker_clock::worker_clock() noexcept
    : is_stepped_(RUNNING_ON_VALGRIND != 0),
      time_(time_of(CLOCK_MONOTONIC)),
      lap_start_(time_),
      off_cpu_(time_ - time_of(CLOCK_THREAD_CPUTIME_ID)) {}

nanoseconds worker_clock::lap() noexcept {
  if (is_stepped_) return reading_step;
  const nanoseconds end = time_of(CLOCK_MONOTONIC);
  const nanoseconds length = end - std::exchange(lap_start_, end);
  if (length < suspicious_lap) return length;
  const nanoseconds on_cpu = time_of(CLOCK_THREAD_CPUTIME_ID);
  // That system call is not the worker's, and the kernel may preempt the thread at its end.
  lap_start_ = time_of(CLOCK_MONOTONIC);
  const nanoseconds lost = end - on_cpu - std::exchange(off_cpu_, lap_start_ - on_cpu);
  return length - std::clamp(lost, nanoseconds::zero(), length);
}

nanoseconds worker_clock::read() noexcept {
  return time_ += lap();
}

nanoseconds worker_clock::stop() noexcept {
  if (is_counting_) CALLGRIND_TOGGLE_COLLECT;
  // Each side pays for the cache misses of its own stores.
  std::atomic_thread_fence(std::memory_order_seq_cst);
  return read();
}

void worker_clock::resume() noexcept {
  std::atomic_thread_fence(std::memory_order_seq_cst);
  lap();
  if (is_counting_) CALLGRIND_TOGGLE_COLLECT;
}

void worker_clock::begin_counting() noexcept {
  is_counting_ = is_stepped_;
  CALLGRIND_START_INSTRUMENTATION;
}

void worker_clock::end_counting() noexcept {
  is_counting_ = false;
  CALLGRIND_STOP_INSTRUMENTATION;
}

void worker_clock::on_packets(unsigned count, std::size_t sent_bytes) noexcept {
  if (is_stepped_) time_ += count * packet_step + nanoseconds(sent_bytes / bytes_per_nanosecond);
}

void worker_clock::sleep() noexcept {
  constexpr unsigned moment_us = 50;
  usleep(moment_us);
  time_ += std::chrono::microseconds(moment_us);
}

}  // namespace wirebird::ice
