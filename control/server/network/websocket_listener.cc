#include "control/server/network/websocket_listener.hh"

#include "control/config/host_port.hh"
#include "control/server/network/identity.hh"
#include "control/server/process/files.hh"
#include "control/server/process/listen_address.hh"
#include "dataplane/upgrade/upgrade.hh"
#include "dataplane/websocket/stage.hh"

#include <algorithm>
#include <cstdint>
#include <memory>

namespace wirebird::agent {

namespace {

constexpr worker::listener_kind websocket_kind = worker::listener_kind::websocket;

/// The words are nats-server's.
std::string websocket_error(const std::string& host, std::uint16_t port, const std::string& cause) {
  return "Unable to listen for websocket connections: listen tcp " +
         config::join_host_port(host, port) + ": bind: " + cause;
}

websocket::options stage_options(const config::websocket_options& from) {
  websocket::options made;
  made.handshake = {
      .is_secure = from.is_secure(),
      .same_origin = from.same_origin,
      .allowed_origins = from.allowed_origins,
      .compression = from.compression,
      .cookie_names = {from.user_cookie, from.pass_cookie, from.token_cookie, from.jwt_cookie},
      .headers = from.headers};
  if (from.handshake_timeout > duration::zero()) made.handshake_timeout = from.handshake_timeout;
  return made;
}

}  // namespace

std::string open_websocket(const config::options& options, transport& connections,
                           std::span<worker::worker* const> workers,
                           protocol::websocket_info& made) {
  const config::websocket_options& wanted = options.websocket;
  if (wanted.port || std::ranges::any_of(options.leaf.remotes, &config::remote_hub::is_websocket))
    upgrade::prepare_handshakes();
  if (!wanted.port) return "";
  const auto address = listen_address(wanted.host);
  if (!address) return websocket_error(wanted.host, *wanted.port, "no such host");
  websocket::options terms = stage_options(wanted);
  terms.handshake.serves_leaf_nodes = options.leaf.port.has_value();
  terms.handshake.serves_mqtt = options.mqtt.port.has_value();
  for (worker::worker* const each : workers) {
    each->listeners.put_in_front(
        websocket_kind, std::make_unique<websocket::stage>(terms, each->broker, each->timers,
                                                           each->memory, each->refusals));
    each->tls.put_in_front(each->listeners, websocket_kind);
    each->proxies.put_in_front(each->listeners, websocket_kind);
  }
  const auto bound = connections.bind(websocket_kind, {*address, *wanted.port});
  if (bound.error != 0) return websocket_error(wanted.host, *wanted.port, cause_of(bound.error));
  made.host = made.listen_host = connections.host_for(wanted.host);
  made.port = made.listen_port = bound.port;
  made.is_secure = wanted.is_secure();
  const std::string fault = use_advertised(wanted.advertise, made.host, made.port);
  return fault.empty() ? "" : "Unable to get websocket connect URLs: " + fault;
}

std::string listen_for_websocket(const protocol::websocket_info& at, transport& connections,
                                 log& to) {
  if (at.listen_port == 0) return "";
  if (const int error = connections.listen(websocket_kind); error != 0)
    return websocket_error(at.listen_host, at.listen_port, cause_of(error));
  to.info("Listening for websocket clients on " + std::string(at.scheme()) + "://" +
          config::join_host_port(at.listen_host, at.listen_port));
  if (!at.is_secure) to.warning("Websocket not configured with TLS. DO NOT USE IN PRODUCTION!");
  return "";
}

}  // namespace wirebird::agent
