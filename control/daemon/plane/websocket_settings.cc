#include "control/daemon/plane/websocket_settings.hh"

#include "protocol/plane/settings.hh"

namespace wirebird::control {

websocket_settings websocket_settings::parse(const std::string& json) {
  websocket_settings made;
  namespace keys = protocol::plane::keys;
  const auto wanted = {
      keys::websocket_port.into(made.port),
      keys::websocket_told_port.into(made.told_port),
      keys::websocket_handshake_timeout.into(made.handshake_timeout),
      keys::websocket_auth_timeout.into(made.auth_timeout),
      keys::websocket_host.into(made.host),
      keys::websocket_advertise.into(made.advertise),
      keys::websocket_no_auth_user.into(made.no_auth_user),
      keys::websocket_told_host.into(made.told_host),
      keys::websocket_is_secure.into(made.is_secure),
      keys::websocket_no_tls.into(made.no_tls),
      keys::websocket_tls_map.into(made.tls_map),
      keys::websocket_pins.into(made.pins),
      keys::websocket_same_origin.into(made.same_origin),
      keys::websocket_compression.into(made.compression),
      keys::websocket_allowed_origins.into(made.allowed_origins),
  };
  protocol::plane::read_settings(json, wanted);
  return made;
}

}  // namespace wirebird::control
