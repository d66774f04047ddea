#pragma once

#include <functional>
#include <list>
#include <mutex>
#include <utility>

#include <tbb/task_arena.h>

namespace wirebird::control {

/// Runs tasks on oneTBB's threads. Any thread may add one.
///
/// This class owns each task until it has run. LeakSanitizer does not scan oneTBB's memory, so it
/// would take the data of a pending task for a leak when the process exits.
class task_pool {
 public:
  explicit task_pool(int threads) : arena_(threads, 0) {}

  void initialize() { arena_.initialize(); }
  void enqueue(std::function<void()> work) {
    std::unique_lock guard(mutex_);
    const auto task = pending_.insert(pending_.end(), std::move(work));
    guard.unlock();
    arena_.enqueue([this, task] {
      (*task)();
      *task = nullptr;  // freeing a large snapshot must not block the event loop on the mutex
      const std::lock_guard erasing(mutex_);
      pending_.erase(task);
    });
  }

 private:
  std::mutex mutex_;  ///< guards the links of the list
  std::list<std::function<void()>> pending_;
  tbb::task_arena arena_;
};

}  // namespace wirebird::control
