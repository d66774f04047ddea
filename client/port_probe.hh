#pragma once

#include "client/channel/socket_channel.hh"
#include "client/waiting.hh"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::client {

/// A TCP connection that reads only the first line from a port, to learn what listens there.
class port_probe {
 public:
  /// The first poll() connects. `request`: a few bytes to send first, which outlive this object.
  /// With `uses_tls`, any certificate is accepted. Throws a failure.
  /// requires: the URL has its `address`.
  explicit port_probe(const server_url& to, std::string_view request = {}, bool uses_tls = false)
      : to_(to),
        channel_(std::make_unique<socket_channel>(to)),
        request_(request),
        uses_tls_(uses_tls) {}

  /// Does not wait. returns: the line, or what has arrived when the peer closes the connection;
  /// nothing before that. Throws a failure if the port cannot be reached or TLS fails.
  [[nodiscard]] std::optional<std::string> poll();
  void prepare_wait(wait_set& events) { events.add(channel_->prepare_wait(false)); }
  [[nodiscard]] bool has_connected() const noexcept { return has_connected_; }

 private:
  server_url to_;
  std::unique_ptr<channel> channel_;
  std::string_view request_;
  std::string input_;
  bool uses_tls_;
  bool has_connected_ = false;
  bool is_open_ = false;
};

}  // namespace wirebird::client
