#pragma once

#include "dataplane/sockets/listening/listener.hh"

#include <cstddef>
#include <cstdint>

namespace wirebird::agent {

/// How the memory of the server is divided, in bytes.
struct memory_budget {
  std::uint64_t total = 0;
  std::uint64_t least = 0;  ///< below this, the shares exceed `total`
  std::size_t arena = 0;    ///< of each worker: output and partial messages (memory_shares.hh)
  std::size_t heap = 0;     ///< of all: subscriptions and texts of CONNECT (heap_rules.hh)
  std::size_t kernel = 0;   ///< of all: sockets and buffers; with a port, TCP's unread text
  std::size_t tables = 0;   ///< of all workers: heap that they need without a client
  std::size_t rings = 0;    ///< of all: memory that is shared with clients

  /// Number of clients for which there is memory.
  [[nodiscard]] std::uint32_t connections_max() const noexcept;
  /// The largest max_pending, set or default: three quarters of the memory for output.
  [[nodiscard]] std::uint64_t pending_max() const noexcept;
  /// Sizes of the kernel's buffers for one connection: some thousand clients that do not read, and
  /// some hundred that we do not read, fit at the same time.
  [[nodiscard]] sockets::kernel_buffers buffers() const noexcept;
  /// Size of each worker's list of user tokens for monitoring.
  [[nodiscard]] std::size_t token_bytes(std::size_t workers) const noexcept;
};

/// Divides `total` bytes between `workers`, at least one. First come the fixed parts: the program,
/// wirebird-control, and each worker's tables and `frame_bytes` of its port. No share is smaller
/// than its minimum. A large `max_pending` raises the limit of the arenas.
[[nodiscard]] memory_budget share_memory(std::uint64_t total, std::size_t workers,
                                         std::size_t frame_bytes = 0,
                                         std::uint64_t max_pending = 0) noexcept;

/// Memory that a server may use of `free` bytes. The rest is for other programs, the kernel, and
/// memory that the allocator cannot give back.
[[nodiscard]] constexpr std::uint64_t usable_of(std::uint64_t free) noexcept {
  return free - free / 8;
}

}  // namespace wirebird::agent
