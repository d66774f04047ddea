#pragma once

#include "dataplane/sockets/limits.hh"

#include <array>
#include <cstddef>
#include <memory>
#include <span>

#include <sys/types.h>
#include <sys/uio.h>

struct io_uring;

namespace wirebird::sockets {

/// One send that never waits for room in the socket.
struct send_request {
  int descriptor = -1;
  std::size_t piece_count = 0;
  std::array<iovec, batched_pieces_max> pieces{};
  ssize_t result = 0;  ///< the bytes that the kernel took, or a negative errno
};

/// Sends with a system call of its own. returns: as send_request::result.
[[nodiscard]] ssize_t send_pieces(int descriptor, std::span<iovec> pieces,
                                  int more_flags = 0) noexcept;

/// An io_uring instance that can do nothing but send. The kernel refuses all other operations, and
/// all threads but the one that has called enable(). It needs Linux 6.1 and no privilege.
///
/// Every send completes within the system call that submits it. So the kernel refers to no memory
/// and no descriptor of ours afterwards, and it starts no thread.
class send_ring {
 public:
  /// Creates the instance. If the kernel refuses, enable() returns false.
  void open();
  /// Binds the ring to the calling thread and tests it. returns: is_enabled().
  bool enable() noexcept;
  [[nodiscard]] bool is_enabled() const noexcept { return is_enabled_; }

  /// Sets the result of each request. A lone request does not use the ring. If the ring fails, it
  /// is closed for good, and the remaining requests take a system call each.
  /// requires: at most batched_sends_max requests. returns: how many of the first requests have
  /// shared one system call.
  [[nodiscard]] std::size_t send(std::span<send_request>) noexcept;

 private:
  struct closer {
    void operator()(io_uring*) const noexcept;
  };

  /// returns: how many of the first requests the kernel has taken.
  [[nodiscard]] std::size_t submit(std::span<send_request>) noexcept;
  /// returns: whether each of these submitted requests has its result.
  [[nodiscard]] bool collect(std::span<send_request>) noexcept;
  void close() noexcept;

  std::unique_ptr<io_uring, closer> ring_;
  bool is_enabled_ = false;
};

}  // namespace wirebird::sockets
