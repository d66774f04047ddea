#include "control/config/engine/mqtt_block.hh"

#include "control/config/engine/fields.hh"
#include "control/config/engine/mqtt_rates.hh"
#include "control/config/rows/address.hh"
#include "control/config/rows/authorization.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <array>
#include <tuple>

namespace wirebird::config {

namespace {

constexpr std::array passed_mqtt_fields{
    passed_field{"tls", passed_field::type::block,
                 "cert_file key_file ca_file certs certificates insecure verify verify_and_map "
                 "verify_cert_and_check_known_urls cipher_suites allow_insecure_cipher_suites "
                 "curve_preferences timeout connection_rate_limit pinned_certs min_version "
                 "handshake_first first immediate ocsp_peer allowed_clockskew ca_timeout "
                 "cache_ttl_when_next_update_unset warn_only unknown_is_good "
                 "allow_when_ca_unreachable"},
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

void read_mqtt_logins(reading& to, const entry& one) {
  const map* const fields = to.fields(one.content);
  if (fields == nullptr) return;
  const position& where = one.content.where;
  const login_block found = read_login_block(to, *fields);
  if (found.users || found.usual)
    return to.error(where,
                    "mqtt authorization takes no users and no permissions: name them in the block "
                    "authorization, with allowed_connection_types");
  if (found.token && found.name) to.error(where, "Cannot have a user/pass and token");
  if (found.name == "") to.error(where, "the user is empty: leave it out");
  refuse_open_door(to, where, found);
  auth::listener_logins& logins = to.into.mqtt.logins;
  logins.holder.name = found.name.value_or("");
  logins.holder.password = auth::secret(found.password.value_or(""));
  logins.token = auth::secret(found.token.value_or(""));
  logins.timeout = found.timeout;
}

void note_mqtt_tls(const map& tls, mqtt_options& into) {
  const auto has = [&tls](std::string_view names) {
    return std::ranges::any_of(tls, [names](const entry& field) {
      return is_named(names, field.key) && !is_nothing(field.content);
    });
  };
  into.has_tls = true;
  into.verifies_clients = has("verify verify_and_map");
  into.has_pins = has("pinned_certs");
  into.maps_certificates = has("verify_and_map");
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
      read_mqtt_logins(to, field);
    } else if (is_named("no_auth_user", field.key)) {
      read_text(to, field, into.logins.no_auth_user);
    } else {
      pass_field(to, field, passed_mqtt_fields, into.passed);
      const map* const tls = is_named("tls", field.key) ? field.content.as<map>() : nullptr;
      if (tls != nullptr) note_mqtt_tls(*tls, into);
    }
  }
  if (into.host.empty()) into.host = mqtt_options().host;
}

std::string mqtt_conflict(const options& run) {
  const auth::listener_logins& own = run.mqtt.logins;
  const auth::rules& all = run.authorization;
  if (!run.jetstream.is_on) return "mqtt requires JetStream to be enabled on this server";
  if (all.by_tokens || all.callout)
    return "mqtt cannot be combined with an operator or with auth_callout: the storage engine "
           "checks MQTT logins itself, by the users of the configuration";
  if (own.has_credentials() && !all.users.empty() && !all.single_user)
    return std::string("mqtt authentication ") + (own.token.empty() ? "username" : "token") +
           " not compatible with presence of users/nkeys";
  if (!own.no_auth_user.empty() &&
      (all.single_user || std::ranges::count(all.users, own.no_auth_user, &auth::user::name) == 0))
    return "mqtt no_auth_user: " + quoted(own.no_auth_user) +
           " not present as user in authorization block or account configuration";
  const bool uses_common_token = !own.has_credentials() && !all.token.empty();
  if (uses_common_token && all.token_may)
    return "mqtt cannot apply permissions to a token: name users instead";
  const auto is_named_account = [](const auto& one) { return one->name != accounts::global_name; };
  if ((uses_common_token || !own.token.empty()) &&
      std::ranges::any_of(run.accounts, is_named_account))
    return "mqtt cannot combine a token with accounts: name users instead";
  if (run.mqtt.has_tls && mqtt_rates_of(run) != nullptr)
    return "mqtt with tls cannot apply rate_limit, because the storage engine ends TLS: leave MQTT "
           "out of the allowed_connection_types of the limited users, or end TLS in a proxy";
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
  fields.insert(fields.end(), of.mqtt.passed.begin(), of.mqtt.passed.end());
  return value{std::move(fields), {}, false};
}

void judge_mqtt(reload_plan& plan, const options& now, const options& next) {
  const auto listener = [](const mqtt_options& of) {
    return of.port ? (of.has_tls ? "tls://" : "mqtt://") + join_address(of.host, *of.port) : "off";
  };
  const auto logins = [](const mqtt_options& of) {
    return std::tuple(of.logins.holder.name, of.logins.holder.password.reveal(),
                      of.logins.token.reveal(), of.logins.no_auth_user, of.maps_certificates);
  };
  plan.refuse_change("MQTT", listener(now.mqtt), listener(next.mqtt));
  if (logins(now.mqtt) != logins(next.mqtt) && plan.refusal.empty())
    plan.refusal = "config reload not supported for MQTT: its authorization has changed";
  if (printed({now.mqtt.passed, {}, false}) != printed({next.mqtt.passed, {}, false}))
    plan.add_change("Reloaded: mqtt");
}

}  // namespace wirebird::config
