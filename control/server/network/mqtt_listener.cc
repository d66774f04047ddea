#include "control/server/network/mqtt_listener.hh"

#include "control/config/host_port.hh"
#include "control/server/network/identity.hh"
#include "control/server/process/files.hh"
#include "control/server/process/listen_address.hh"
#include "protocol/json_writer.hh"

namespace wirebird::agent {

namespace {

constexpr worker::listener_kind mqtt_kind = worker::listener_kind::mqtt;

error_result mqtt_listen_error(const config::mqtt_options& of, const std::string& cause) {
  return error_result("Unable to listen for MQTT connections: listen tcp " +
                      config::join_host_port(of.host, *of.port) + ": bind: " + cause);
}

}  // namespace

result<> open_mqtt(const config::options& options, transport& connections,
                   std::span<worker::worker* const> workers, protocol::server_info& identity) {
  const config::mqtt_options& wanted = options.mqtt;
  if (!wanted.port) return {};
  const auto address = listen_address(wanted.host);
  if (!address) return mqtt_listen_error(wanted, "no such host");
  for (worker::worker* const each : workers) {
    each->tls.put_in_front(each->listeners, mqtt_kind);
    each->proxies.put_in_front(each->listeners, mqtt_kind);
  }
  const auto bound = connections.bind(mqtt_kind, {*address, *wanted.port});
  if (bound.error != 0) return mqtt_listen_error(wanted, cause_of(bound.error));
  identity.mqtt_host = connections.host_for(wanted.host);
  identity.mqtt_port = bound.port;
  return {};
}

result<> listen_for_mqtt(const config::options& options, const protocol::server_info& identity,
                         transport& connections, log& to) {
  if (identity.mqtt_port == 0) return {};
  if (const int error = connections.listen(mqtt_kind); error != 0)
    return mqtt_listen_error(options.mqtt, cause_of(error));
  to.info(std::string("Listening for MQTT clients on ") +
          (options.mqtt.tls ? "tls://" : "mqtt://") +
          config::join_host_port(identity.mqtt_host, identity.mqtt_port));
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
