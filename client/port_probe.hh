#pragma once

#include "client/channel/socket_channel.hh"
#include "client/waiting.hh"

#include <optional>
#include <string>
#include <string_view>

namespace wirebird::client {

/// A TCP connection that reads only the first line from a port, to learn what listens there.
class port_probe {
 public:
  /// Starts to connect. `request`: a few bytes to send first, which outlive this object. Throws a
  /// failure. requires: the URL has its `address`.
  explicit port_probe(const server_url& to, std::string_view request = {})
      : socket_(to), request_(request) {}

  /// Does not wait. returns: the line, or what has arrived when the peer closes the connection;
  /// nothing before that. Throws a failure if the port cannot be reached.
  [[nodiscard]] std::optional<std::string> poll();
  void prepare_wait(wait_set& events) { events.add(socket_.prepare_wait(false)); }
  [[nodiscard]] bool has_connected() const noexcept { return has_connected_; }

 private:
  socket_channel socket_;
  std::string_view request_;
  std::string input_;
  bool has_connected_ = false;
};

}  // namespace wirebird::client
