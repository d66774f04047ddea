// Tells the threads of a run how far the others have come. A publisher's window covers subscribers
// on all threads, and a subscriber must know what was sent. Each value has one writer.
#pragma once

#include "perf/load/figures/clock.hh"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <vector>

namespace wirebird::load {

class progress_board {
 public:
  progress_board(std::size_t threads, std::size_t publishers)
      : published_(publishers), delivered_(threads), received_(threads * publishers) {}

  /// requires: the messages have not been sent yet.
  void set_published(std::size_t publisher, std::uint64_t count) {
    published_[publisher].set(count);
  }
  void set_delivered(std::size_t thread, std::uint64_t count) { delivered_[thread].set(count); }
  /// `count`: how many of the publisher's messages the thread's slowest subscriber has passed.
  void set_received(std::size_t thread, std::size_t publisher, std::uint64_t count) {
    received_[publisher * delivered_.size() + thread].set(count);
  }

  [[nodiscard]] std::uint64_t published_by(std::size_t publisher) const {
    return published_[publisher].get();
  }
  [[nodiscard]] std::uint64_t published() const { return sum_of(published_); }
  /// Grows as long as any thread publishes or receives.
  [[nodiscard]] std::uint64_t movement() const { return published() + sum_of(delivered_); }
  /// returns: the least count of the other threads, or the largest number if there are none.
  [[nodiscard]] std::uint64_t received_by_others(std::size_t thread, std::size_t publisher) const {
    std::uint64_t least = std::numeric_limits<std::uint64_t>::max();
    for (std::size_t i = 0; i < delivered_.size(); ++i)
      if (i != thread) least = std::min(least, received_[publisher * delivered_.size() + i].get());
    return least;
  }

 private:
  struct shared_count {
    std::atomic<std::uint64_t> value{0};

    void set(std::uint64_t count) { value.store(count, std::memory_order_release); }
    [[nodiscard]] std::uint64_t get() const { return value.load(std::memory_order_acquire); }
  };

  [[nodiscard]] static std::uint64_t sum_of(const std::vector<shared_count>& counts) {
    std::uint64_t sum = 0;
    for (const shared_count& each : counts) sum += each.get();
    return sum;
  }

  std::vector<shared_count> published_;
  std::vector<shared_count> delivered_;
  std::vector<shared_count> received_;
};

/// Notices that a count has stood still for too long.
class stall_watch {
 public:
  explicit stall_watch(nanoseconds timeout) : timeout_(timeout) {}

  [[nodiscard]] bool is_moving(std::uint64_t count, nanoseconds now) {
    if (count != count_) {
      count_ = count;
      moved_at_ = now;
    }
    return now - moved_at_ < timeout_;
  }

 private:
  nanoseconds timeout_;
  nanoseconds moved_at_ = now_ns();
  std::uint64_t count_ = 0;
};

}  // namespace wirebird::load
