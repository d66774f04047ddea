#pragma once

#include "control/commands/command_line.hh"
#include "control/commands/connect/settings.hh"
#include "dataplane/base/owned_descriptor.hh"

#include <chrono>
#include <cstddef>
#include <memory>
#include <span>
#include <string_view>

struct ssl_st;

namespace wirebird::commands {

/// A connection has ended for a reason that a new connection may not have.
struct connection_lost : failure {
  using failure::failure;
};

/// A TCP connection, with TLS from some point on. One thread; calls wait. Failures are thrown.
class transport {
 public:
  using clock = std::chrono::steady_clock;

  /// `timeout`: for connecting, for the handshake, and for each step of sending.
  transport(const server_url&, std::chrono::seconds timeout);
  ~transport();
  transport(const transport&) = delete;
  transport& operator=(const transport&) = delete;

  /// Verifies the server's certificate and name.
  void start_tls(const server_url&, const control::tls_files&);
  [[nodiscard]] bool is_secure() const noexcept { return tls_ != nullptr; }

  void send(std::string_view bytes);
  /// returns: the number of bytes, or 0 if none came until `end`.
  [[nodiscard]] std::size_t receive(std::span<char> room, clock::time_point end);

 private:
  /// returns: errno, or 0.
  [[nodiscard]] int finish_connecting() const;
  /// returns: the events to wait for after an operation with this result. Throws if it has failed.
  [[nodiscard]] short awaited_events(long result, short without_tls) const;
  /// returns: false at `end`.
  [[nodiscard]] bool wait_for(short events, clock::time_point end) const;

  std::chrono::seconds timeout_;
  owned_descriptor socket_;
  std::unique_ptr<ssl_st, void (*)(ssl_st*)> tls_;
};

}  // namespace wirebird::commands
