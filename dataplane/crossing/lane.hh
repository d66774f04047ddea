#pragma once

#include "dataplane/base/cache_line.hh"
#include "dataplane/crossing/byte_ring.hh"
#include "dataplane/crossing/worker_set.hh"

#include <atomic>
#include <cstddef>

namespace wirebird::crossing {

/// Everything that one worker has to tell one other, in one first-in first-out order: what it
/// subscribes to and what it publishes.
class lane {
 public:
  /// `senders` belongs to the consumer and outlives the lane.
  lane(std::size_t bytes, unsigned producer, shared_worker_set& senders)
      : ring(bytes), senders_(senders), producer_(producer) {}

  byte_ring ring;

  /// Producer: hands over all complete records, and tells the consumer to look at this lane.
  void publish() noexcept {
    ring.publish();
    senders_.add(producer_);
  }

  /// Producer: has to be woken when the consumer gets on. Then looks at ring.consumed() once more.
  void wait_for_consumer() noexcept {
    producer_waits_.store(true, std::memory_order_relaxed);
    std::atomic_thread_fence(std::memory_order_seq_cst);
  }
  /// Consumer, after having taken records. returns: whether the producer has to be woken now.
  [[nodiscard]] bool producer_waits() noexcept {
    std::atomic_thread_fence(std::memory_order_seq_cst);
    return producer_waits_.load(std::memory_order_relaxed) &&
           producer_waits_.exchange(false, std::memory_order_acq_rel);
  }

  /// The consumer sets how far it is behind with this lane. Each step halves the part of the lane
  /// that busy publishers may fill, which bounds the work ahead of a quiet publisher's message.
  [[nodiscard]] unsigned congestion() const noexcept {
    return congestion_.load(std::memory_order_relaxed);
  }
  void set_congestion(unsigned steps) noexcept {
    congestion_.store(steps, std::memory_order_relaxed);
  }

 private:
  alignas(cache_line_bytes) std::atomic<bool> producer_waits_{false};
  std::atomic<unsigned> congestion_{0};
  shared_worker_set& senders_;
  unsigned producer_;
};

}  // namespace wirebird::crossing
