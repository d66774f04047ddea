#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace wirebird::agent {

/// Raises the soft limit of open files to the hard one (getrlimit(2)), as Go programs do. returns:
/// how many files this process may have open.
std::size_t raise_limit_of_open_files();

/// Grows the kernel's table of descriptors to `connections` sockets and the process's own files,
/// within `most`: 8 B each, a million at most. Call it on the main thread before any other thread
/// exists: in a process with several threads, the kernel makes the growing thread wait for an RCU
/// grace period of 10 ms and more.
void make_room_for_open_files(std::size_t connections, std::size_t most);

/// How many files each part of the server may have open.
struct file_budget {
  std::uint32_t clients = 0;  ///< connections of clients on the kernel's sockets
  std::size_t pages = 0;      ///< HTTP connections of each worker that serves monitoring
  /// Largest descriptor numbers for clients and for HTTP connections
  /// (sockets::options::descriptors_max). Higher numbers are for the log, the configuration,
  /// captures and the next wirebird-control.
  std::array<int, 2> numbers_max{};
};

/// Divides `most` open files between `workers`, of which `monitored` serve HTTP.
[[nodiscard]] file_budget share_files(std::size_t most, std::size_t workers,
                                      std::size_t monitored) noexcept;

}  // namespace wirebird::agent
