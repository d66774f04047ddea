#pragma once

#include "dataplane/base/cache_line.hh"
#include "dataplane/crossing/worker_set.hh"

#include <array>
#include <atomic>
#include <cstddef>

namespace wirebird::crossing {

/// Can be woken from another thread: a worker's transport.
class wakeable {
 public:
  /// Any thread: ends the present sleep, or the next one.
  virtual void wake() noexcept = 0;

 protected:
  ~wakeable() = default;
};

/// The workers that last ran on each CPU. Several CPUs may share an entry.
class workers_by_cpu {
 public:
  [[nodiscard]] shared_worker_set& on(int cpu) noexcept {
    return sets_[static_cast<std::size_t>(cpu) % sets_.size()];
  }

 private:
  std::array<shared_worker_set, 256> sets_;
};

/// Wakes a worker that sleeps while a record waits for it. If it is awake, ring() costs one fence
/// and a load. A worker announces its sleep, then checks its lanes once more. A sender publishes
/// its record, then checks whether the worker sleeps. So one of them sees the other.
class doorbell {
 public:
  doorbell(unsigned worker, workers_by_cpu& cpus) noexcept : worker_(worker), cpus_(cpus) {
    cpus_.on(0).add(worker_);
  }

  /// Before threads start.
  void belongs_to(wakeable& owner) noexcept { owner_ = &owner; }

  // The owner.
  /// About to sleep. What arrived before must be looked for after this.
  void going_to_sleep() noexcept {
    asleep_.store(true, std::memory_order_relaxed);
    std::atomic_thread_fence(std::memory_order_seq_cst);
  }
  void awake() noexcept { asleep_.store(false, std::memory_order_relaxed); }
  /// It runs on this CPU now.
  void runs_on(int cpu) noexcept {
    const int before = cpu_.load(std::memory_order_relaxed);
    if (before == cpu) return;
    cpus_.on(before).remove(worker_);
    cpus_.on(cpu).add(worker_);
    cpu_.store(cpu, std::memory_order_relaxed);
  }
  /// returns: the other workers that may be on its CPU.
  [[nodiscard]] worker_set cpu_neighbours() const noexcept {
    worker_set others = cpus_.on(cpu_.load(std::memory_order_relaxed)).members();
    others.remove(worker_);
    return others;
  }

  // Other workers, after they have published a record.
  void ring() noexcept {
    std::atomic_thread_fence(std::memory_order_seq_cst);
    ring_after_fence();
  }
  /// One sequentially consistent fence serves any number of doorbells.
  void ring_after_fence() noexcept {
    if (owner_ != nullptr && asleep_.load(std::memory_order_relaxed) &&
        asleep_.exchange(false, std::memory_order_acq_rel))
      owner_->wake();
  }
  /// Both owners are awake, on one CPU.
  [[nodiscard]] bool needs_cpu_of(const doorbell& other) const noexcept {
    return !asleep_.load(std::memory_order_relaxed) &&
           cpu_.load(std::memory_order_relaxed) == other.cpu_.load(std::memory_order_relaxed);
  }

 private:
  alignas(cache_line_bytes) std::atomic<bool> asleep_{false};
  std::atomic<int> cpu_{0};
  wakeable* owner_ = nullptr;
  unsigned worker_;
  workers_by_cpu& cpus_;
};

}  // namespace wirebird::crossing
