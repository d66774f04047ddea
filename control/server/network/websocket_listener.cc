#include "control/server/network/websocket_listener.hh"

#include "control/server/network/identity.hh"
#include "dataplane/upgrade/upgrade.hh"
#include "dataplane/websocket/stage.hh"

#include <algorithm>
#include <cstdint>
#include <memory>

namespace wirebird::agent {

namespace {

constexpr worker::listener_kind websocket_kind = worker::listener_kind::websocket;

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
  websocket::options terms = stage_options(wanted);
  terms.handshake.serves_leaf_nodes = options.leaf.port.has_value();
  terms.handshake.serves_mqtt = options.mqtt.port.has_value();
  for (worker::worker* const each : workers) {
    each->listeners.put_in_front(
        websocket_kind,
        std::make_unique<websocket::stage>(terms, each->sources.behind_websocket(), each->timers,
                                           each->tasks, each->memory, each->refusals));
    each->tls.put_in_front(each->listeners, websocket_kind);
    each->proxies.put_in_front(each->listeners, websocket_kind);
  }
  if (result<> done = connections.bind(websocket_kind, wanted.host, *wanted.port); !done)
    return done.error();
  made.host = made.listen_host = connections.bound(websocket_kind).host;
  made.port = made.listen_port = connections.bound(websocket_kind).port;
  made.is_secure = wanted.is_secure();
  const std::string fault = use_advertised(wanted.advertise, made.host, made.port);
  return fault.empty() ? "" : "Unable to get websocket connect URLs: " + fault;
}

std::string listen_for_websocket(const protocol::websocket_info& at, transport& connections,
                                 log& to) {
  if (at.listen_port == 0) return "";
  if (result<> done = connections.listen(websocket_kind); !done) return done.error();
  to.info("Listening for websocket clients on " + std::string(at.scheme()) + "://" +
          connections.listens_on(websocket_kind));
  if (!at.is_secure) to.warning("Websocket not configured with TLS. DO NOT USE IN PRODUCTION!");
  return "";
}

}  // namespace wirebird::agent
