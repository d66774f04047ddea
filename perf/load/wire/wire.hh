// What carries the connections of a run: the kernel's sockets, or our own TCP/IP stack over a port
// of DPDK, so that a dataplane is measured without a kernel in between.
#pragma once

#include "perf/load/figures/clock.hh"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include <sys/epoll.h>
#include <sys/types.h>

namespace wirebird::load {

// Connections have numbers; on the kernel's sockets these are their descriptors. One thread, but
// for the kernel's send() and receive().
class wire {
 public:
  virtual ~wire() = default;

  // Until start() the connection's reads and writes wait, 10 s at most.
  // throws: start_error when there is no server.
  [[nodiscard]] virtual int connect(const std::string& host, const std::string& port) = 0;
  // Does the handshake, before start(). throws: start_error, also if this wire has no TLS.
  virtual void start_tls(int connection, const std::string& host);
  virtual void start(int connection) = 0;
  virtual void close(int connection) noexcept = 0;

  // As send(2) and recv(2): -1 and errno. `looks`: the bytes stay unread.
  [[nodiscard]] virtual ssize_t send(int connection, std::string_view bytes) = 0;
  [[nodiscard]] virtual ssize_t receive(int connection, std::span<char> into, bool looks) = 0;

  // As epoll_ctl(2) and epoll_wait(2), for all connections that were added: `index` comes back with
  // an event. `patience`: 0: does not wait. lifetime: until the next call. throws: start_error.
  virtual void add(int connection, std::uint32_t events, std::uint64_t index) = 0;
  [[nodiscard]] virtual std::span<const epoll_event> wait(nanoseconds patience) = 0;
  // Moves bytes where no kernel does. Events are left for wait().
  virtual void advance() {}
};

[[nodiscard]] std::unique_ptr<wire> open_kernel_wire();
// The one that this process uses: the kernel's sockets, unless use_wire() has said otherwise.
[[nodiscard]] wire& the_wire();
// requires: there are no connections yet.
void use_wire(std::unique_ptr<wire>);

}  // namespace wirebird::load
