#pragma once

#include "client/clock.hh"
#include "client/forks.hh"

#include <cerrno>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <poll.h>
#include <sys/types.h>

namespace wirebird::client {

/// A byte stream to a server. No call waits.
class channel {
 public:
  channel() = default;
  channel(const channel&) = delete;
  channel& operator=(const channel&) = delete;
  virtual ~channel() = default;

  /// Continues to connect. returns: whether that is done. Throws a failure.
  [[nodiscard]] virtual bool open() = 0;
  /// Throws the failure for an open() that has taken too long.
  virtual void on_open_timeout() = 0;

  /// As send(2) and recv(2) on a non-blocking socket. The caller offers refused bytes again.
  [[nodiscard]] virtual ssize_t write(std::string_view bytes) = 0;
  [[nodiscard]] virtual ssize_t read(std::span<char> into) = 0;
  /// A sentence for the errno of one of these, or for 0, the orderly end.
  [[nodiscard]] virtual std::string explain_end(int error) const {
    if (error == 0) return "the server has closed the connection";
    return std::string("the connection has ended: ") + std::strerror(error);
  }

  /// Sends written bytes now, where they would wait for advance().
  virtual void flush() {}
  /// Does the work that no kernel does for this channel. returns: whether that has brought input.
  virtual bool advance(clock::time_point /*now*/) { return false; }

  /// A descriptor that is readable and writable when the channel is; -1: the caller has to poll.
  [[nodiscard]] virtual int descriptor() const noexcept { return -1; }
  /// Whether read() or write() may succeed although no descriptor says so.
  [[nodiscard]] virtual bool has_input() { return false; }
  [[nodiscard]] virtual bool has_space() { return false; }
  /// returns: what to sleep on; nothing if the caller must not sleep.
  [[nodiscard]] virtual std::optional<pollfd> prepare_wait(bool has_output) = 0;

  /// Whether another process has made the channel. It then ends without a word to the server.
  [[nodiscard]] bool is_inherited() const noexcept { return !creator_.is_this_process(); }
  /// Whether that is the parent of this process, which may still use the channel.
  [[nodiscard]] bool is_shared() const noexcept { return creator_.is_parent(); }

 protected:
  static ssize_t fail_with(int error) noexcept {
    errno = error;
    return -1;
  }

 private:
  creating_process creator_;
};

}  // namespace wirebird::client
