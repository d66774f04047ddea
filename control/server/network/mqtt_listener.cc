#include "control/server/network/mqtt_listener.hh"

#include "control/server/network/identity.hh"
#include "protocol/json_writer.hh"

namespace wirebird::agent {

namespace {

constexpr worker::listener_kind mqtt_kind = worker::listener_kind::mqtt;

}  // namespace

result<> open_mqtt(const config::options& options, transport& connections,
                   std::span<worker::worker* const> workers, protocol::server_info& identity) {
  const config::mqtt_options& wanted = options.mqtt;
  if (!wanted.port) return {};
  for (worker::worker* const each : workers) {
    each->tls.put_in_front(each->listeners, mqtt_kind);
    each->proxies.put_in_front(each->listeners, mqtt_kind);
  }
  if (result<> done = connections.bind(mqtt_kind, wanted.host, *wanted.port); !done) return done;
  identity.mqtt_host = connections.bound(mqtt_kind).host;
  identity.mqtt_port = connections.bound(mqtt_kind).port;
  return {};
}

result<> listen_for_mqtt(const config::options& options, const protocol::server_info& identity,
                         transport& connections, log& to) {
  if (identity.mqtt_port == 0) return {};
  if (result<> done = connections.listen(mqtt_kind); !done) return done;
  to.info(std::string("Listening for MQTT clients on ") +
          (options.mqtt.tls ? "tls://" : "mqtt://") + connections.listens_on(mqtt_kind));
  return {};
}

std::string mqtt_options_json(const config::mqtt_options& of) {
  using seconds = std::chrono::duration<double>;
  protocol::json_object_writer out;
  out.add_if_set("no_auth_user", of.logins.no_auth_user);
  if (of.logins.timeout != duration::zero())
    out.add("auth_timeout", seconds(of.logins.timeout).count());
  if (of.tls && of.tls->maps_users) out.add("tls_map", true);
  out.add("tls_timeout", seconds((of.tls ? of.tls->rules : tls::settings()).timeout).count());
  if (of.tls) out.add_if_set("tls_pinned_certs", of.tls->rules.pins);
  out.add_if_set("js_domain", of.js_domain);
  out.add_unless_zero("ack_wait", of.ack_wait.count());
  out.add_unless_zero("max_ack_pending", of.max_ack_pending);
  return std::move(out).finish();
}

}  // namespace wirebird::agent
