#pragma once

#include "client/port_probe.hh"

#include <memory>

namespace wirebird::client {

/// Finds out whether a port that has sent no INFO speaks another protocol. The check uses its own
/// connections, because a slow NATS server may still ask the first connection for TLS.
class protocol_check {
 public:
  /// requires: the URL has its `address`.
  explicit protocol_check(server_url to) : to_(std::move(to)) {}

  /// Does not wait. Throws a failure if the port turns out not to speak NATS.
  void poll();
  void prepare_wait(wait_set& events) {
    if (probe_) probe_->prepare_wait(events);
  }
  /// Whether the port has completed a TLS handshake that the check began.
  [[nodiscard]] bool accepts_tls_first() const noexcept { return accepts_tls_first_; }

 private:
  [[nodiscard]] bool keeps_silent_connection();
  void judge(const std::string& line);
  [[noreturn]] void fail(const char* finding, const std::string& line) const;

  server_url to_;
  std::unique_ptr<port_probe> probe_;
  /// Connects just before the TLS probe and sends nothing. A port that rejects foreign input keeps
  /// this connection, whereas a load balancer at its connection limit closes it too.
  std::unique_ptr<port_probe> silent_;
  bool uses_tls_ = false;
  bool accepts_tls_first_ = false;
  bool is_finished_ = false;
};

}  // namespace wirebird::client
