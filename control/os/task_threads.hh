#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace wirebird::agent {

/// Threads that run tasks in the order of their arrival. The caller bounds the number of tasks.
class task_threads {
 public:
  using task = std::function<void()>;

  task_threads() = default;
  ~task_threads() { stop(); }
  task_threads(const task_threads&) = delete;
  task_threads& operator=(const task_threads&) = delete;

  void start(std::size_t count);
  /// Waits for running tasks. No other task runs afterwards.
  void stop();
  /// Any thread.
  void post(task);
  /// The same, ahead of all waiting tasks.
  void post_first(task);

 private:
  void run();

  std::vector<std::thread> threads_;
  std::mutex mutex_;  ///< guards the members below
  std::condition_variable changed_;
  std::deque<task> tasks_;
  bool is_stopping_ = false;
};

}  // namespace wirebird::agent
