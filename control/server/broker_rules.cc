#include "control/server/broker_rules.hh"

#include "control/config/engine/domains.hh"
#include "control/server/cluster/leaf_policy.hh"
#include "control/server/engine/mqtt_replicas.hh"
#include "control/server/login/login_delegate.hh"
#include "control/server/network/aead.hh"
#include "control/server/network/sha256.hh"
#include "dataplane/mqtt/mqtt.hh"
#include "dataplane/tls/admission.hh"
#include "protocol/route/info.hh"

#include <algorithm>
#include <chrono>
#include <memory>

namespace wirebird::agent {

namespace {

broker::login_rules with_own(broker::login_rules rules, const auth::listener_logins& own) {
  if (own.has_credentials()) rules.required = true;
  if (!own.no_auth_user.empty()) {
    rules.without_connect = true;
    rules.is_announced = false;
  }
  if (own.timeout != duration::zero()) rules.timeout = own.timeout;
  return rules;
}

broker::login_rules for_unix_socket(broker::login_rules rules, const auth::rules& logins) {
  if (logins.local_needs_secret) {
    rules.required = true;
    rules.without_connect = false;
  }
  if (!logins.local_user.empty()) rules.without_connect = rules.is_announced = true;
  return rules;
}

void add_mqtt_users(mqtt::mqtt_rules& to, const auth::rules& logins,
                    const auth::listener_logins& own) {
  constexpr std::size_t hash_size = 32;
  if (!logins.by_tokens && !logins.callout && !own.has_credentials() &&
      (logins.kinds_by_certificate & auth::mqtt) == 0)
    for (const auth::user& each : logins.users)
      to.users.try_emplace(each.name, each.account, each.may,
                           to.short_hash(each.password.reveal(), hash_size));
  std::string shared(own.has_credentials() ? own.token.reveal() : logins.token.reveal());
  shared.append("\n").append(own.holder.name).append("\n").append(own.holder.password.reveal());
  to.shared_password_hash = to.short_hash(shared, hash_size);
}

void add_mqtt_rules(broker::options& rules, const config::options& options,
                    const broker::options* previous) {
  const config::mqtt_options& from = options.mqtt;
  const auth::rules& logins = options.authorization;
  rules.mqtt_login = with_own(rules.login, from.logins);
  if (!rules.mqtt_login.required && logins.timeout + from.logins.timeout == duration::zero())
    rules.mqtt_login.timeout = mqtt::open_connect_timeout;
  const auto made = std::make_shared<mqtt::mqtt_rules>();
  protocol::assign_part<protocol::broker_mqtt_options>(*made, from);
  if (from.ack_wait != duration::zero()) made->ack_wait = from.ack_wait;
  if (from.api_timeout != duration::zero()) made->api_timeout = from.api_timeout;
  if (from.max_ack_pending != 0) made->max_ack_pending = from.max_ack_pending;
  made->stream_replicas = mqtt_stream_replicas(options, {});
  made->are_replicas_estimated = from.stream_replicas <= 0 && options.cluster.routes.size() < 3;
  made->domain = from.js_domain;
  made->own_domain = options.jetstream.domain;
  made->account_domains = options.jetstream.default_domains;
  for (const config::entry& field : options.jetstream.passed)
    if (const auto* const bytes = field.content.as<std::int64_t>();
        field.key == "max_file_store" && bytes != nullptr && *bytes > 0)
      made->max_file_store = static_cast<std::uint64_t>(*bytes);
  made->sha256 = sha256;
  made->encrypt = aead::encrypt;
  made->decrypt = aead::decrypt;
  const auto settings_of = [](const auto& block) { return block ? block->rules : tls::settings(); };
  made->admits_certificate =
      [own = settings_of(from.tls), web = settings_of(options.websocket.tls)](
          const stream::peer_certificate* shown, auth::connection_kind kind) {
        return tls::objection_to(shown, kind == auth::mqtt ? own : web, false).empty();
      };
  add_mqtt_users(*made, logins, from.logins);
  if (previous != nullptr && previous->mqtt != nullptr) {
    made->takeovers = previous->mqtt->takeovers;
    made->wills = previous->mqtt->wills;
  }
  rules.mqtt = made;
}

void add_write_rules(broker::options& rules, const config::options& options) {
  rules.is_deadline_strict = options.limits.write_timeout == "close";
  rules.route.timeouts = {options.cluster.ping_interval, options.cluster.ping_max,
                          options.cluster.write_deadline, options.cluster.write_timeout == "close"};
  rules.gateway_write_deadline = options.gateways.write_deadline;
  rules.is_gateway_deadline_strict = options.gateways.write_timeout == "close";
  rules.leaf_write_deadline = options.leaf.write_deadline;
  rules.is_leaf_deadline_strict = options.leaf.write_timeout == "close";
}

}  // namespace

duration read_wall_clock_offset() {
  const auto read = [] {
    const duration wall = std::chrono::system_clock::now().time_since_epoch();
    return wall - std::chrono::steady_clock::now().time_since_epoch();
  };
  // If this thread is preempted between the two clocks, that reading is too low.
  return std::max(read(), read());
}

broker::options rules_of(const config::options& options, const broker::options* previous) {
  const config::client_limits& limits = options.limits;
  constexpr std::uint32_t nine_digits =
      999'999'999;  // the largest size that the protocol can express
  broker::options rules;
  protocol::assign_part<protocol::broker_client_options>(rules, limits);
  rules.generation = options.generation;
  rules.limits.max_control_line = limits.max_control_line;
  rules.limits.max_payload = std::min(limits.max_payload, nine_digits);
  rules.max_subscriptions = limits.max_subscriptions;
  const auth::rules& logins = options.authorization;
  rules.login.required = logins.required();
  rules.login.without_connect = !logins.no_auth_user.empty() || logins.admits_anonymous;
  // Some clients send the password of a system user only if INFO asks for a login.
  rules.login.is_announced = logins.admits_anonymous;
  rules.login.challenges =
      !logins.proxies.empty() ||
      std::ranges::any_of(logins.users, [](const auth::user& one) { return one.key.has_value(); });
  if (logins.timeout != duration::zero()) rules.login.timeout = logins.timeout;
  if (logins.by_tokens || logins.callout) {
    rules.login.challenges = true;
    rules.login.verdict_timeout = rules.login.timeout + delegated_login_grace;
  }
  rules.websocket_login = with_own(rules.login, logins.over_websocket);
  rules.websocket_ping_interval = options.websocket.ping_interval;
  rules.local_login = for_unix_socket(rules.login, logins);
  if (options.mqtt.port) add_mqtt_rules(rules, options, previous);
  if (previous != nullptr && options.operators.is_on())
    rules.account_table = previous->account_table;  // the resolver changes it
  else
    rules.account_table = std::make_shared<const accounts::account_table>(
        config::with_jetstream_rules(options), options.system_account,
        previous == nullptr ? nullptr : previous->account_table.get());
  rules.wall_clock_offset = read_wall_clock_offset();
  rules.is_standalone = options.is_standalone();
  rules.route.login_required = !options.cluster.user.empty();
  rules.route.login_timeout = options.cluster.auth_timeout;
  rules.route.imports = options.cluster.imports;
  rules.route.exports = options.cluster.exports;
  rules.route.compression = options.cluster.compression;
  add_write_rules(rules, options);
  rules.route.connections_max = options.cluster.connections_per_peer.value_or(1);
  if (options.cluster.connections_per_peer != 1U)
    rules.route.separating_workers_min = protocol::separating_workers_min;
  rules.route.user_timeout =
      std::chrono::duration_cast<std::chrono::seconds>(options.cluster.user_timeout);
  if (options.gateways.is_on())
    rules.gateway = {options.gateways.name,
                     previous == nullptr ? "" : previous->gateway.reply_prefix,
                     options.gateways.login_time()};
  if (options.leaf.is_on() || (previous != nullptr && previous->leaf != nullptr))
    rules.leaf = leaf_rules_of(options, rules.login);
  rules.service_prefix = options.services.prefix;
  rules.trace = options.log.trace;
  rules.traces_headers_only = options.log.trace_headers;
  rules.traced_bytes_max = options.log.traced_bytes_max;
  return rules;
}

}  // namespace wirebird::agent
