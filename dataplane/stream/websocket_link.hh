#pragma once

#include "dataplane/base/address.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::stream {

/// Credentials from the cookies of an HTTP request; missing ones are empty.
struct cookie_login {
  std::string user;
  std::string password;
  std::string token;
  std::string jwt{};
};

/// Status codes of a close frame (RFC 6455 7.4.1 and IANA's registry).
enum class close_status : std::uint16_t {
  normal = 1000,
  going_away = 1001,
  protocol_error = 1002,
  none = 1005,  ///< the frame has no status
  invalid_payload = 1007,
  policy_violation = 1008,
  message_too_big = 1009,
  try_again_later = 1013,
};

/// What a session and the WebSocket filter below it tell each other besides bytes.
struct websocket_link {
  cookie_login cookies;
  std::optional<ip_address> forwarded_for;  ///< the peer's claim: for the log only
  bool is_leaf = false;                     ///< the request was for `/leafnode`
  bool is_mqtt = false;                     ///< the request was for `/mqtt`
  bool compresses = false;                  ///< permessage-deflate is agreed
  bool awaits_login = false;  ///< set by the session: the filter does little work for the peer
  /// For the close frame; the session sets both before close().
  close_status status = close_status::normal;
  std::string_view reason;  ///< a constant of at most 123 bytes
};

}  // namespace wirebird::stream
