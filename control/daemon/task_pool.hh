#pragma once

#include <functional>
#include <list>
#include <map>
#include <mutex>
#include <string>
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
  /// The tasks of one series run one after another, and take turns with all other tasks. The empty
  /// name stands for no series.
  void enqueue(const std::string& series_name, std::function<void()> work) {
    if (series_name.empty()) return enqueue(std::move(work));
    std::unique_lock guard(mutex_);
    const auto series = series_.try_emplace(series_name).first;
    series->second.push_back(std::move(work));
    const bool is_first = series->second.size() == 1;
    guard.unlock();
    if (is_first) enqueue_first_of(series);
  }

 private:
  using task_list = std::list<std::function<void()>>;
  using series_map = std::map<std::string, task_list>;

  void enqueue_first_of(series_map::iterator series) {
    arena_.enqueue([this, series] {
      std::unique_lock guard(mutex_);
      std::function<void()>& task = series->second.front();
      guard.unlock();
      task();
      task = nullptr;
      guard.lock();
      series->second.pop_front();
      const bool has_more = !series->second.empty();
      if (!has_more) series_.erase(series);
      guard.unlock();
      if (has_more) enqueue_first_of(series);
    });
  }

  std::mutex mutex_;  ///< guards the links of the containers
  task_list pending_;
  series_map series_;
  tbb::task_arena arena_;
};

}  // namespace wirebird::control
