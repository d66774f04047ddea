#pragma once

#include <cstdint>
#include <stdexcept>
#include <string>
#include <utility>

namespace wirebird::client {

enum class cause : std::uint8_t {
  invalid,       ///< an argument of the caller
  unknown_host,  ///< the detail is the resolver's reason
  unreachable,   ///< the detail is the system's reason, if there is one
  timeout,
  tls,
  refused,   ///< the detail is the text of -ERR
  protocol,  ///< the detail is the start of the line that is not NATS
  ended,     ///< the detail is the system's reason, or empty after an orderly end
};

/// Why a connection cannot be made or has ended. The texts may contain bytes from the server.
struct failure : std::runtime_error {
  failure(cause of, const std::string& sentence, std::string part = {})
      : std::runtime_error(sentence), kind(of), detail(std::move(part)) {}

  cause kind;
  std::string detail;
  bool is_login_refusal = false;  ///< a server has rejected the credentials
};

}  // namespace wirebird::client
