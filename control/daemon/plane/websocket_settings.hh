#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::control {

/// The server's listener for WebSocket clients. Times are in nanoseconds; 0: not configured.
struct websocket_settings {
  std::uint64_t port = 0;  ///< 0: there is no listener
  std::uint64_t told_port = 0, handshake_timeout = 0, auth_timeout = 0;
  std::string host, advertise, no_auth_user;
  std::string told_host;  ///< with told_port: what INFO says
  bool is_secure = false, no_tls = false, tls_map = false, same_origin = false, compression = false;
  std::vector<std::string> allowed_origins, pins;

  /// Reads its members out of the text of all settings.
  [[nodiscard]] static websocket_settings parse(const std::string& json);
};

}  // namespace wirebird::control
