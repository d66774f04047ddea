#include "control/config/rows/mqtt.hh"

#include "control/config/engine/fields.hh"
#include "control/config/rows/address.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <array>
#include <tuple>

namespace wirebird::config {

namespace {

constexpr std::array mqtt_storage_fields{
    passed_field{"ack_wait ackwait", passed_field::type::duration},
    passed_field{"js_api_timeout api_timeout", passed_field::type::duration},
    passed_field{"max_ack_pending max_pending max_inflight", passed_field::type::number},
    passed_field{"js_domain", passed_field::type::text},
    passed_field{"stream_replicas", passed_field::type::number},
    passed_field{"consumer_replicas", passed_field::type::number},
    passed_field{"consumer_memory_storage", passed_field::type::boolean},
    passed_field{"consumer_inactive_threshold consumer_auto_cleanup", passed_field::type::duration},
    passed_field{"reject_qos2_publish", passed_field::type::boolean},
    passed_field{"downgrade_qos2_subscribe", passed_field::type::boolean},
};

/// `consumer_replicas` has no effect, as in nats-server: consumers have the replicas of their
/// stream.
void read_mqtt_storage_field(reading& to, const entry& given) {
  mqtt_options& into = to.into.mqtt;
  const std::size_t errors = to.errors.size();
  pass_field(to, given, mqtt_storage_fields, into.written);
  if (to.errors.size() != errors || into.written.empty()) return;
  const entry& one = into.written.back();
  if (one.key == "ack_wait") read_seconds_or_duration(to, one, into.ack_wait);
  if (one.key == "js_api_timeout") read_seconds_or_duration(to, one, into.api_timeout);
  if (one.key == "consumer_memory_storage") read_boolean(to, one, into.has_memory_consumers);
  if (one.key == "reject_qos2_publish") read_boolean(to, one, into.rejects_qos2);
  if (one.key == "downgrade_qos2_subscribe") read_boolean(to, one, into.downgrades_qos2);
  if (one.key == "stream_replicas") into.stream_replicas = to.integer(one.content).value_or(0);
  if (one.key == "js_domain") {
    read_text(to, one, into.js_domain);
    if (into.js_domain.find_first_of(" \t\r\n*>") != std::string::npos)
      to.error(one.content.where, "mqtt js_domain may not contain *, > or white space");
  } else if (one.key == "consumer_inactive_threshold") {
    read_seconds_or_duration(to, one, into.consumer_inactive_threshold);
    to.errors.resize(errors);  // a negative one means none
  } else if (one.key == "max_ack_pending") {
    const std::int64_t number = to.integer(one.content).value_or(0);
    if (number < 0 || number > UINT16_MAX)
      to.error(one.content.where, "invalid value " + std::to_string(number) +
                                      " of max_ack_pending, should be in [0..65535] range");
    into.max_ack_pending = static_cast<std::uint16_t>(number);
  }
}

}  // namespace

bool asks_for_mqtt(const entry& one) {
  const map* const fields = one.content.as<map>();
  if (fields == nullptr) return !is_nothing(one.content);
  return std::ranges::any_of(*fields, [](const entry& field) {
    const auto* const text = field.content.as<std::string>();
    return is_named("port listen", field.key) && !is_nothing(field.content) &&
           (text == nullptr || !text->ends_with(":0"));
  });
}

void read_mqtt_block(reading& to, const entry& one) {
  const map* const fields = to.fields(one.content);
  if (fields == nullptr) return;
  mqtt_options& into = to.into.mqtt;
  for (const entry& field : *fields) {
    if (is_named("host net", field.key)) {
      read_text(to, field, into.host);
    } else if (is_named("port", field.key)) {
      if (const auto number = to.integer(field.content))
        store_optional_port(to, field, *number, into.port);
    } else if (is_named("listen", field.key)) {
      const auto address = read_address(to, field);
      if (address && address->host) into.host = *address->host;
      if (address) store_optional_port(to, field, address->port, into.port);
    } else if (is_named("authorization authentication", field.key)) {
      read_listener_logins(to, field, "mqtt", to.into.mqtt.logins);
    } else if (is_named("no_auth_user", field.key)) {
      read_text(to, field, into.logins.no_auth_user);
    } else if (is_named("proxy_protocol", field.key)) {
      read_boolean(to, field, into.proxy_protocol);
    } else if (is_named("tls", field.key)) {
      into.tls = read_tls_block(to, field, tls_use::websocket);
    } else {
      read_mqtt_storage_field(to, field);
    }
  }
  if (into.host.empty()) into.host = mqtt_options().host;
}

std::string mqtt_conflict(const options& run) {
  const auth::listener_logins& own = run.mqtt.logins;
  const auth::rules& all = run.authorization;
  if (!run.jetstream.is_on && !run.has_links())
    return "mqtt requires JetStream to be enabled if running in standalone mode";
  if (!run.limits.headers) return "mqtt does not work with no_header_support";
  if (own.has_credentials() && run.operators.is_on())
    return "mqtt authorization cannot be combined with an operator: clients send a bearer token as "
           "their password";
  if (own.has_credentials() && !all.users.empty() && !all.single_user)
    return std::string("mqtt authentication ") + (own.token.empty() ? "username" : "token") +
           " not compatible with presence of users/nkeys";
  if (!own.no_auth_user.empty() &&
      (all.single_user || std::ranges::count(all.users, own.no_auth_user, &auth::user::name) == 0))
    return "mqtt no_auth_user: " + quoted(own.no_auth_user) +
           " not present as user in authorization block or account configuration";
  return "";
}

std::optional<value> mqtt_value(const options& of) {
  if (!of.mqtt.port) return std::nullopt;
  map fields;
  put(fields, "listen", join_address(of.mqtt.host, *of.mqtt.port));
  const auth::listener_logins& logins = of.mqtt.logins;
  if (!logins.no_auth_user.empty()) put(fields, "no_auth_user", logins.no_auth_user);
  map login;
  if (logins.timeout != duration::zero()) login.push_back({"timeout", *as_value(logins.timeout)});
  if (!logins.token.empty()) login.push_back({"token", secret_value(logins.token, "MQTT_TOKEN")});
  if (!logins.holder.name.empty()) {
    put(login, "user", logins.holder.name);
    login.push_back({"password", secret_value(logins.holder.password, "MQTT_PASSWORD")});
  }
  if (!login.empty()) put(fields, "authorization", std::move(login));
  if (of.mqtt.proxy_protocol) put(fields, "proxy_protocol", true);
  if (of.mqtt.tls) fields.push_back({"tls", *tls_value(of.mqtt.tls)});
  fields.insert(fields.end(), of.mqtt.written.begin(), of.mqtt.written.end());
  return value{std::move(fields), {}, false};
}

void judge_mqtt(reload_plan& plan, const options& now, const options& next) {
  const auto listener = [](const mqtt_options& of) {
    return of.port ? (of.tls ? "tls://" : "mqtt://") + join_address(of.host, *of.port) : "off";
  };
  const auto logins = [](const mqtt_options& of) {
    return std::tuple(of.logins.holder.name, of.logins.holder.password.reveal(),
                      of.logins.token.reveal(), of.logins.no_auth_user,
                      of.tls && of.tls->maps_users);
  };
  plan.refuse_change("MQTT", listener(now.mqtt), listener(next.mqtt));
  plan.refuse_change("MQTT js_domain", now.mqtt.js_domain, next.mqtt.js_domain);
  plan.refuse_change("MQTT proxy_protocol", now.mqtt.proxy_protocol ? "true" : "false",
                     next.mqtt.proxy_protocol ? "true" : "false");
  judge_tls_block(plan, "mqtt tls", now.mqtt.tls, next.mqtt.tls);
  if (logins(now.mqtt) != logins(next.mqtt) && plan.refusal.empty())
    plan.refusal = "config reload not supported for MQTT: its authorization has changed";
  if (printed({now.mqtt.written, {}, false}) != printed({next.mqtt.written, {}, false}))
    plan.add_change("Reloaded: mqtt");
}

}  // namespace wirebird::config
