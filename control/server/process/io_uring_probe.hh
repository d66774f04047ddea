#pragma once

namespace wirebird::agent {

/// Whether this process survives the system calls of io_uring. A seccomp filter may kill for them,
/// and a process cannot read its own filter, so a child tries them first if there is a filter.
/// requires: this process has one thread.
[[nodiscard]] bool may_try_io_uring();

}  // namespace wirebird::agent
