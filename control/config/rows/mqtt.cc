#include "control/config/rows/mqtt.hh"

#include "control/config/engine/fields.hh"
#include "control/config/rows/address.hh"
#include "control/config/rows/allow_networks.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/rows/tls.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <tuple>

namespace wirebird::config {

namespace {

/// For the fields that `--effective` prints as the file has them, and in its order.
template <passed_type Type, auto Read, auto Member>
void read_verbatim(reading& to, const entry& one, mqtt_options& into) {
  const std::size_t errors = to.errors.size();
  pass_field(to, one, Type, into.written);
  if (to.errors.size() == errors) Read(to, into.written.back(), into.*Member);
}
template <passed_type Type, auto Read, auto Member>
using verbatim = unprinted<read_verbatim<Type, Read, Member>>;
template <auto Member, auto Read = read_seconds_or_duration>
constexpr verbatim<passed_type::time, Read, Member> verbatim_time("duration");
template <auto Member>
constexpr verbatim<passed_type::boolean, read_boolean, Member> verbatim_boolean("boolean");

void read_mqtt_domain(reading& to, const entry& one, std::string& domain) {
  read_text(to, one, domain);
  if (domain.find_first_of(" \t\r\n*>") != std::string::npos)
    to.error(one.content.where, "mqtt js_domain may not contain *, > or white space");
}

void read_inactive_threshold(reading& to, const entry& one, duration& length) {
  const std::size_t errors = to.errors.size();
  read_seconds_or_duration(to, one, length);
  to.errors.resize(errors);  // a negative one means none
}

void read_max_ack_pending(reading& to, const entry& one, std::uint16_t& field) {
  const std::int64_t number = to.integer(one.content).value_or(0);
  if (number < 0 || number > UINT16_MAX)
    to.error(one.content.where, "invalid value " + std::to_string(number) +
                                    " of max_ack_pending, should be in [0..65535] range");
  field = static_cast<std::uint16_t>(number);
}

void read_stream_replicas(reading& to, const entry& one, std::int64_t& field) {
  field = to.integer(one.content).value_or(0);
}

void read_consumer_replicas(reading& to, const entry& one, mqtt_options& into) {
  pass_field(to, one, passed_type::number, into.written);
}

void read_mqtt_login(reading& to, const entry& one, auth::listener_logins& into) {
  read_listener_logins(to, one, "mqtt", into);
}

value mqtt_login(const auth::listener_logins& of) {
  return login_value("MQTT_", of.timeout, of.holder.name, of.holder.password, of.token);
}

std::optional<value> mqtt_address(const mqtt_options& of) {
  return of.port ? as_value(join_address(of.host, *of.port)) : std::nullopt;
}

void check_mqtt_listener_change(reload_plan& plan, const options& now, const options& next) {
  const auto listener = [](const mqtt_options& of) {
    return of.port
               ? (of.tls ? "tls://" : "mqtt://") + join_address(canonical_host(of.host), *of.port)
               : "off";
  };
  plan.refuse_change("MQTT", listener(now.mqtt), listener(next.mqtt));
}

constexpr auto mqtt_rows = rows_for<mqtt_options>({
    {"host net", unprinted<read_text, &mqtt_options::host>("text"), "Address for MQTT clients",
     defaults_to("0.0.0.0")},
    {"port", unprinted<read_optional_port, &mqtt_options::port>("port; 0: none; -1: any free one"),
     "Port for MQTT clients"},
    {"listen", custom<read_listen, mqtt_address>("host:port or port"), "Host and port in one",
     judged_by(check_mqtt_listener_change, "refused")},
    {"allow_networks", as_allow_networks,
     "Networks from which MQTT clients may connect (default: all)", for_new_connections,
     omit_default},
    {"js_domain", verbatim<passed_type::text, read_mqtt_domain, &mqtt_options::js_domain>("text"),
     "JetStream domain that stores sessions and messages", refused_as("MQTT js_domain")},
    {"no_auth_user", as_text<&mqtt_options::logins, &auth::listener_logins::no_auth_user>,
     "User of MQTT clients without credentials", omit_default},
    {"authorization authentication",
     custom<read_mqtt_login, mqtt_login, &mqtt_options::logins>(
         "block: user, password, token, timeout"),
     "The login on this port (default: as for other clients)", authorization_fields, omit_default},
    {"proxy_protocol", as_boolean<&mqtt_options::proxy_protocol>,
     "Expect a PROXY protocol header from proxy_protocol_trusted on this port",
     refused_as("MQTT proxy_protocol"), omit_default},
    {"tls", as_tls<tls_use::websocket, &listener_options::tls>, "TLS on this port", tls_fields},
    {"ack_wait ackwait", verbatim_time<&mqtt_options::ack_wait>,
     "Time until a message is sent again", defaults_to("30s")},
    {"max_ack_pending max_pending max_inflight",
     verbatim<passed_type::number, read_max_ack_pending, &mqtt_options::max_ack_pending>("number"),
     "Unacknowledged messages of one subscription", defaults_to("1024")},
    {"js_api_timeout api_timeout", verbatim_time<&mqtt_options::api_timeout>,
     "Time for a response of JetStream", defaults_to("5s")},
    {"stream_replicas",
     verbatim<passed_type::number, read_stream_replicas, &mqtt_options::stream_replicas>("number"),
     "Replicas of new streams (default: 1; in a JetStream cluster, up to 3)"},
    {"consumer_replicas", unprinted<read_consumer_replicas>("number"),
     "No effect, as in nats-server"},
    {"consumer_memory_storage", verbatim_boolean<&mqtt_options::has_memory_consumers>,
     "Keep new consumers in memory", defaults_to("false")},
    {"consumer_inactive_threshold consumer_auto_cleanup",
     verbatim_time<&mqtt_options::consumer_inactive_threshold, read_inactive_threshold>,
     "Time after which an absent client's messages are no longer kept"},
    {"reject_qos2_publish", verbatim_boolean<&mqtt_options::rejects_qos2>,
     "Close a client that publishes with QoS 2", defaults_to("false")},
    {"downgrade_qos2_subscribe", verbatim_boolean<&mqtt_options::downgrades_qos2>,
     "Grant QoS 1 to subscriptions that ask for QoS 2", defaults_to("false")},
    {"no_import_storage", verbatim_boolean<&mqtt_options::no_import_storage>,
     "Deliver imported messages with QoS 0 instead of storing them", defaults_to("false")},
});

bool asks_for_mqtt(const entry& one) {
  const map* const fields = one.content.as<map>();
  if (fields == nullptr) return !is_nothing(one.content);
  return std::ranges::any_of(*fields, [](const entry& field) {
    const auto* const text = field.content.as<std::string>();
    return is_named("port listen", field.key) && !is_nothing(field.content) &&
           (text == nullptr || !text->ends_with(":0"));
  });
}

void note_unknown_mqtt_fields(reading& to, const entry& one) {
  const map* const fields = one.content.as<map>();
  if (fields == nullptr) return;
  for (const entry& field : *fields)
    if (find_row(mqtt_rows, field.key) == nullptr)
      to.note_unknown("mqtt is off", field, spelling_hint(mqtt_rows, field.key));
}

}  // namespace

constexpr block_of<mqtt_options> mqtt_fields("MQTT", mqtt_rows);

void read_mqtt_block(reading& to, const entry& one) {
  if (!asks_for_mqtt(one)) return note_unknown_mqtt_fields(to, one);
  const map* const fields = to.fields(one.content);
  if (fields == nullptr) return;
  mqtt_options& into = to.into.mqtt;
  mqtt_fields.read(to, *fields, into);
  if (into.host.empty()) into.host = mqtt_options().host;
}

result<> check_mqtt(const options& run) {
  const auth::listener_logins& own = run.mqtt.logins;
  const auth::rules& all = run.authorization;
  if (!run.jetstream.is_on && !run.has_links())
    return std::unexpected("mqtt requires JetStream to be enabled if running in standalone mode");
  if (!run.limits.headers) return std::unexpected("mqtt does not work with no_header_support");
  if (own.has_credentials() && run.operators.is_on())
    return std::unexpected(
        "mqtt authorization cannot be combined with an operator: clients send a bearer token as "
        "their password");
  if (auto checked = check_listener_logins(all, own, "mqtt"); !checked) return checked;
  if (!own.no_auth_user.empty() &&
      (all.single_user || std::ranges::count(all.users, own.no_auth_user, &auth::user::name) == 0))
    return std::unexpected("mqtt no_auth_user: " + quoted(own.no_auth_user) +
                           " not present as user in authorization block or account configuration");
  return {};
}

std::optional<value> mqtt_value(const options& of) {
  if (!of.mqtt.port) return std::nullopt;
  map fields = std::get<map>(mqtt_fields.print(of.mqtt).content);
  fields.insert(fields.end(), of.mqtt.written.begin(), of.mqtt.written.end());
  return value{std::move(fields)};
}

void check_mqtt_change(reload_plan& plan, const options& now, const options& next) {
  const auto logins = [](const mqtt_options& of) {
    return std::tuple(of.logins.holder.name, of.logins.holder.password.reveal(),
                      of.logins.token.reveal(), of.logins.no_auth_user,
                      of.tls && of.tls->maps_users);
  };
  judge_tls_block(plan, "mqtt tls", now.mqtt.tls, next.mqtt.tls);
  if (logins(now.mqtt) != logins(next.mqtt))
    plan.refuse("config reload not supported for MQTT: its authorization has changed");
  if (printed({now.mqtt.written}) != printed({next.mqtt.written}))
    plan.add_change("Reloaded: mqtt");
}

}  // namespace wirebird::config
