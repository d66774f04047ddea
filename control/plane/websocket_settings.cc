#include "control/plane/websocket_settings.hh"

#include "protocol/json_reader.hh"

#include <array>

namespace wirebird::control {

websocket_settings websocket_settings::parse(const std::string& json) {
  websocket_settings made;
  const auto members = std::to_array<protocol::json_member>({
      {"websocket_port", &made.port},
      {"websocket_told_port", &made.told_port},
      {"websocket_handshake_timeout", &made.handshake_timeout},
      {"websocket_auth_timeout", &made.auth_timeout},
      {"websocket_host", &made.host},
      {"websocket_advertise", &made.advertise},
      {"websocket_no_auth_user", &made.no_auth_user},
      {"websocket_told_host", &made.told_host},
      {"websocket_is_secure", &made.is_secure},
      {"websocket_no_tls", &made.no_tls},
      {"websocket_tls_map", &made.tls_map},
      {"websocket_pins", &made.pins},
      {"websocket_same_origin", &made.same_origin},
      {"websocket_compression", &made.compression},
      {"websocket_allowed_origins", &made.allowed_origins},
  });
  static_cast<void>(protocol::read_json_object(json, members));
  return made;
}

}  // namespace wirebird::control
