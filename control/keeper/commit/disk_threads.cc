#include "control/keeper/commit/disk_threads.hh"

#include <system_error>
#include <thread>
#include <utility>

namespace wirebird::agent {

disk_threads::disk_threads(std::size_t threads_max) : threads_max_(threads_max) {
  std::thread(&disk_threads::run, this).detach();
}

void disk_threads::post(task next) {
  add(std::move(next), false);
}

void disk_threads::post_first(task next) {
  add(std::move(next), true);
}

void disk_threads::add(task next, bool is_first) {
  std::unique_lock guard(mutex_);
  tasks_.insert(is_first ? tasks_.begin() : tasks_.end(), std::move(next));
  if (busy_ + tasks_.size() > threads_ && threads_ < threads_max_) {
    try {
      std::thread(&disk_threads::run, this).detach();
      ++threads_;
    } catch (const std::system_error&) {  // NOLINT(bugprone-empty-catch)
      // The limit of tasks is reached, so this task waits for one of the existing threads.
    }
  }
  guard.unlock();
  has_task_.notify_one();
}

void disk_threads::run() {
  for (std::unique_lock guard(mutex_);; --busy_) {
    has_task_.wait(guard, [this] { return !tasks_.empty(); });
    task next = std::move(tasks_.front());
    tasks_.pop_front();
    ++busy_;
    guard.unlock();
    next();
    next = nullptr;  // this may close a file, which can wait for the disk too
    guard.lock();
  }
}

}  // namespace wirebird::agent
