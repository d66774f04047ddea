#include "control/os/task_threads.hh"

#include <utility>

#include <pthread.h>
#include <sched.h>

namespace wirebird::agent {

void task_threads::start(std::size_t count) {
  while (threads_.size() < count) threads_.emplace_back([this] { run(); });
}

void task_threads::stop() {
  {
    const std::lock_guard guard(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  for (std::thread& each : threads_) each.join();
  threads_.clear();
}

void task_threads::post(task next) {
  {
    const std::lock_guard guard(mutex_);
    tasks_.push_back(std::move(next));
  }
  changed_.notify_one();
}

void task_threads::post_first(task next) {
  {
    const std::lock_guard guard(mutex_);
    tasks_.push_front(std::move(next));
  }
  changed_.notify_one();
}

void task_threads::run() {
  // A batch thread does not preempt a worker with which it has to share a core.
  const sched_param no_priority{};
  static_cast<void>(pthread_setschedparam(pthread_self(), SCHED_BATCH, &no_priority));
  for (;;) {
    std::unique_lock guard(mutex_);
    changed_.wait(guard, [this] { return is_stopping_ || !tasks_.empty(); });
    if (is_stopping_) return;
    const task next = std::move(tasks_.front());
    tasks_.pop_front();
    guard.unlock();
    next();
  }
}

}  // namespace wirebird::agent
