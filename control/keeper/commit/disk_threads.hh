#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>

namespace wirebird::agent {

/// Runs tasks that wait for the disk. Unlike task_threads, it starts a thread only when all others
/// are busy, and keeps the normal scheduling class, because a client waits for each task.
///
/// A thread in a stalled file system cannot be joined, so this object must last until the process
/// ends. Any thread may post.
class disk_threads {
 public:
  using task = std::move_only_function<void()>;

  /// The first thread starts at once, so that every task runs even if no further one can start.
  explicit disk_threads(std::size_t threads_max);

  void post(task);
  /// The same, ahead of all waiting tasks.
  void post_first(task);

 private:
  void add(task, bool is_first);
  [[noreturn]] void run();

  const std::size_t threads_max_;
  std::mutex mutex_;  ///< guards the members below
  std::condition_variable has_task_;
  std::deque<task> tasks_;
  std::size_t threads_ = 1;
  std::size_t busy_ = 0;
};

}  // namespace wirebird::agent
