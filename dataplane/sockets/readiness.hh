#pragma once

#include <cstdint>
#include <utility>

#include <sys/epoll.h>

namespace wirebird::sockets {

/// What epoll and the last system calls have said about one socket. epoll reports changes only
/// (EPOLLET), so this is what remains true until a system call finds out otherwise.
class readiness {
 public:
  /// `events`: a mask of EPOLLIN and its like. returns: whether a full socket can be written again.
  bool on_events(std::uint32_t events) noexcept {
    if ((events & (EPOLLIN | EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) readable_ = true;
    if ((events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) has_end_ = true;
    if ((events & EPOLLHUP) != 0) hung_up_ = true;
    return (events & EPOLLOUT) != 0 && !std::exchange(writable_, true);
  }
  /// The kernel had less than we asked for, so its buffer is empty and the next bytes are an event
  /// of their own. An end that was announced is still to be read, though.
  void on_short_read() noexcept {
    if (!has_end_) readable_ = false;
  }
  /// Nothing more to read: no bytes, the end, or an error.
  void on_read_failed() noexcept { readable_ = false; }
  /// Bytes were left in the kernel.
  void on_bytes_left() noexcept { readable_ = true; }
  void on_send_blocked() noexcept { writable_ = false; }
  /// The connection can write no more; behind the received bytes there is the end or an error.
  void on_send_failed() noexcept { readable_ = has_end_ = true; }

  [[nodiscard]] bool is_readable() const noexcept { return readable_; }
  [[nodiscard]] bool is_writable() const noexcept { return writable_; }
  /// The peer has closed its side, or the socket has an error.
  [[nodiscard]] bool has_end() const noexcept { return has_end_; }
  /// The kernel has given the connection up: a reset, or no answer.
  [[nodiscard]] bool is_hung_up() const noexcept { return hung_up_; }

 private:
  bool readable_ = false;  ///< the kernel has bytes, the end or an error
  bool has_end_ = false;   ///< behind the bytes there is the end or an error
  bool hung_up_ = false;
  bool writable_ = true;
};

}  // namespace wirebird::sockets
