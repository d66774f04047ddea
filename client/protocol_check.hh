#pragma once

#include "client/port_probe.hh"
#include "client/settings.hh"

#include <cstdint>
#include <memory>

namespace wirebird::client {

/// Finds out whether a port that has sent no INFO speaks another protocol. The check uses its own
/// connections, because a slow NATS server may still ask the first connection for TLS.
class protocol_check {
 public:
  /// requires: the URL has its `address`, and the settings outlive this object.
  protocol_check(server_url to, const connect_settings& settings)
      : to_(std::move(to)), settings_(settings) {}

  /// Does not wait. Throws a failure if the port answers in another protocol. A port that closes
  /// every probe causes only a warning, because a server or load balancer at a limit does the same.
  void poll();
  void prepare_wait(wait_set& events) {
    if (probe_) probe_->prepare_wait(events);
  }
  /// Whether the port has completed a TLS handshake that the check began.
  [[nodiscard]] bool accepts_tls_first() const noexcept { return accepts_tls_first_; }

 private:
  enum class stage : std::uint8_t { plain, tls, mqtt, finished };

  void check_ping_reply(const std::string& line);
  void check_mqtt_reply(const std::string& answer);
  [[noreturn]] void fail(const char* finding, const std::string& line) const;

  server_url to_;
  const connect_settings& settings_;
  std::unique_ptr<port_probe> probe_;
  stage stage_ = stage::plain;
  bool accepts_tls_first_ = false;
};

}  // namespace wirebird::client
