// How the parts of a client notice that they are the copies in a forked child.
#pragma once

#include "client/failure.hh"

#include <memory>
#include <new>

#include <sys/mman.h>
#include <unistd.h>

namespace wirebird::client {

/// Remembers the process that has made an object. A check costs a system call.
class creating_process {
 public:
  [[nodiscard]] bool is_this_process() const noexcept { return id_ == getpid(); }
  /// False from the moment at which that process ends, even before it is reaped.
  [[nodiscard]] bool is_parent() const noexcept { return id_ == getppid(); }

 private:
  pid_t id_ = getpid();
};

/// A flag in a page that the kernel clears for a child. A check costs no system call.
class fork_flag {
 public:
  fork_flag()
      : page_(static_cast<char*>(
            mmap(nullptr, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0))) {
    if (page_ == MAP_FAILED) throw std::bad_alloc();
    madvise(page_, 1, MADV_WIPEONFORK);
    reset();
  }
  fork_flag(const fork_flag&) = delete;
  fork_flag& operator=(const fork_flag&) = delete;
  ~fork_flag() { munmap(page_, 1); }

  /// Whether this process was forked after the last reset().
  [[nodiscard]] bool is_set() const noexcept { return *page_ == 0; }
  void reset() noexcept { *page_ = 1; }

 private:
  char* page_;
};

/// Empties an object without releasing its resource, which belongs to another process.
template <typename Owner>
void forget(Owner& object) noexcept {
  std::construct_at(&object);
}

[[nodiscard]] inline failure inherited_stack_failure() {
  return {cause::unreachable, "a forked process cannot use the NIC of its parent"};
}

}  // namespace wirebird::client
