#include "control/server/control_link/settings_text.hh"

#include "control/config/effective.hh"
#include "control/config/version.hh"
#include "control/server/cluster/client_urls.hh"
#include "control/server/cluster/gateway_policy.hh"
#include "control/server/cluster/leaf_policy.hh"
#include "control/server/control_link/status_memory.hh"
#include "control/server/network/mqtt_listener.hh"
#include "control/server/network/sha256.hh"
#include "dataplane/tls/crypto/context.hh"
#include "protocol/credentials/key_pair.hh"
#include "protocol/credentials/password_hash.hh"
#include "protocol/json_writer.hh"
#include "protocol/plane/settings.hh"
#include "protocol/url.hh"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <unistd.h>

namespace wirebird::agent {

namespace {

namespace plane = protocol::plane;
using protocol::assign_part;

std::vector<std::string> subjects_of(const auth::rule_list& rules) {
  std::vector<std::string> subjects;
  for (const auth::subject_rule& each : rules) subjects.push_back(each.subject);
  return subjects;
}

/// The text of `--effective` has no secrets, so the digest cannot be used to guess one.
std::string digest_of(const config::options& options) {
  const sha256_digest digest = sha256(config::effective(options));
  constexpr std::string_view digits = "0123456789abcdef";
  std::string made = "sha256:";
  for (const unsigned each : digest) made += {digits[each / 16], digits[each % 16]};
  return made;
}

/// As many as fit into half of the settings, so that they never prevent a start.
std::vector<std::string> operator_tokens_of(const config::operator_options& mode) {
  std::size_t left = std::size_t{32} * 1024;
  std::vector<std::string> tokens;
  for (const config::trusted_operator& each : mode.trusted)
    if (each.token.size() <= left) left -= tokens.emplace_back(each.token).size();
  return tokens;
}

std::vector<std::string> certificate_expiries_of(const config::options& options) {
  std::map<std::string, std::vector<std::int64_t>> by_use;
  const auto add = [&by_use](const char* use, const std::optional<config::tls_block>& block) {
    if (!block || block->loaded == nullptr) return;
    for (const std::int64_t each : block->loaded->expiries()) by_use[use].push_back(each);
  };
  add("client", options.tls);
  add("cluster", options.cluster.tls);
  add("gateway", options.gateways.tls);
  add("leaf", options.leaf.tls);
  add("websocket", options.websocket.tls);
  add("mqtt", options.mqtt.tls);
  for (const auto& each : options.gateways.remotes) add("gateway_remote", each.tls);
  for (const auto& each : options.leaf.remotes) add("leaf_remote", each.tls);
  std::vector<std::string> texts;
  for (const auto& [use, times] : by_use)
    texts.insert(texts.end(),
                 {use, std::to_string(times.front()), std::to_string(std::ranges::min(times))});
  return texts;
}

void add_ocsp_settings(plane::server_settings& made, const config::options& options) {
  for (const auto& [use, block] :
       {std::pair{"client", &options.tls}, std::pair{"leaf", &options.leaf.tls},
        std::pair{"websocket", &options.websocket.tls}, std::pair{"mqtt", &options.mqtt.tls}})
    if (*block && (*block)->checks_revocation()) made.tls.ocsp_peer_uses.emplace_back(use);
}

/// The account that the catalogue's login leads to.
std::string services_account(const config::options& options) {
  const auth::rules& logins = options.authorization;
  const std::string& name =
      options.services.user.empty() ? logins.no_auth_user : options.services.user;
  const auto user = std::ranges::find(logins.users, name, &auth::user::name);
  const bool is_global = user == logins.users.end() || user->account.empty();
  return is_global ? std::string(accounts::global_name) : user->account;
}

/// No secrets: the agent adds the password of a route.
plane::cluster_settings cluster_settings_of(const config::cluster_options& from,
                                            const other_listeners& listens) {
  plane::cluster_settings made;
  assign_part<plane::cluster_block>(made, from);
  for (const config::route_url& each : from.routes)
    made.route_urls.push_back(protocol::join_host_port(each.host, each.port));
  made.is_dynamic = from.name.empty();
  if (made.is_dynamic) made.name = listens.drawn_cluster_name;
  made.host = from.host;
  made.port = listens.port_of(protocol::link_kind::route);
  made.auth_required = !from.user.empty();
  made.import_allow = subjects_of(from.imports.allow);
  made.import_deny = subjects_of(from.imports.deny);
  made.export_allow = subjects_of(from.exports.allow);
  made.export_deny = subjects_of(from.exports.deny);
  made.has_leaf_origins = true;
  return made;
}

void add_websocket(plane::websocket_settings& made, const config::options& options,
                   const protocol::websocket_info& told) {
  const config::websocket_options& from = options.websocket;
  const auth::listener_logins& logins = options.authorization.over_websocket;
  assign_part<plane::websocket_block>(made, from);
  made.host = from.host;
  made.port = told.listen_port;
  made.told_host = told.host;
  made.told_port = told.port;
  made.urls = own_websocket_urls(options, told);
  made.no_auth_user = logins.no_auth_user;
  made.auth_timeout = logins.timeout;
  made.is_secure = told.is_secure;
  if (!from.tls) return;
  made.tls_map = from.tls->maps_users;
  made.pins = from.tls->rules.pins;
}

void add_engine(plane::engine_settings& made, const engine_status& engine) {
  made.version = engine.version;
  made.id = engine.id;
  made.restarts = engine.restarts;
  made.is_disk_full = engine.is_disk_full;
  made.peer_name = engine.peer_name;
}

/// What only monitoring reads.
void add_shown_options(plane::server_settings& made, const config::options& options) {
  made.git_commit = options.commit;
  made.max_closed_clients = options.limits.max_closed_clients;
  made.write_timeouts = std::vector<std::string>{
      "client",  options.limits.write_timeout,   "cluster", options.cluster.write_timeout,
      "gateway", options.gateways.write_timeout, "leaf",    options.leaf.write_timeout};
  for (const auto& each : options.authorization.proxies) made.trusted_proxies.push_back(each->text);
  made.cluster_auth_timeout = options.cluster.auth_timeout;
  made.tls.is_on_routes = options.cluster.port && options.cluster.tls;
  if (options.cluster.tls) made.tls.route_timeout = options.cluster.tls->rules.timeout;
  made.operator_tokens = operator_tokens_of(options.operators);
}

void add_links(protocol::json_text& text, const config::options& options,
               const protocol::server_info& identity, const other_listeners& listens) {
  plane::cluster_settings cluster;
  if (listens.port_of(protocol::link_kind::route) != 0) {
    cluster = cluster_settings_of(options.cluster, listens);
    cluster.client_urls = own_client_urls(options, identity);
  } else if (options.leaf.is_on()) {
    cluster.connect_reports = options.cluster.connect_reports;
    cluster.reconnect_reports = options.cluster.reconnect_reports;
  }
  if (options.is_standalone()) cluster.name = options.cluster.name;
  write_settings(text, cluster);
  if (cluster.port != 0 && options.discovery.is_on()) {
    plane::write_settings<plane::discovery_block>(text, options.discovery);
    plane::discovery_addresses own;
    own.hosts = registered_hosts(options, identity);
    // Not the advertised address, which may be that of a load balancer.
    own.client_host = options.host;
    own.client_port = options.port == 0 ? identity.port : options.port;
    write_settings(text, own);
  }
  if (options.gateways.is_on())
    write_settings(text,
                   gateway_settings_of(options, listens.port_of(protocol::link_kind::gateway)));
  if (options.leaf.is_on())
    write_settings(text, leaf_settings_of(options, listens.port_of(protocol::link_kind::leaf)));
}

plane::services_settings services_settings_of(const config::options& options) {
  plane::services_settings made;
  assign_part<plane::services_block>(made, options.services);
  made.is_on = true;
  made.has_gateway = options.services.gateway.has_value();
  if (options.services.proxy_protocol) made.proxy_senders = options.proxy_protocol_trusted;
  return made;
}

std::string monitor_verifier(std::string_view secret, std::string_view salt) {
  // No digest equals this text. The entry has to stay, because an empty list requires no login.
  if (protocol::is_unverifiable_hash(secret)) return "!";
  return protocol::is_bcrypt_hash(secret) ? std::string(secret)
                                          : protocol::salted_digest(salt, secret);
}

/// wirebird-control reads the settings often, so they hold only so many names.
std::vector<std::string> first_user_names(const auth::rules& rules) {
  constexpr std::size_t bytes_max = 16 * 1024;
  std::vector<std::string> names;
  std::size_t bytes = 0;
  for (const auth::user& each : rules.users) {
    if (each.key) continue;
    if ((bytes += each.name.size() + 3) > bytes_max) break;
    names.push_back(each.name);
  }
  return names;
}

void add_monitor_access(plane::server_settings& made, const config::control_plane& from) {
  made.monitor_allow = from.allow;
  made.monitor_cors_origins = from.cors_origins;
  if (from.logins.empty()) return;
  made.monitor_login_allow = std::exchange(made.monitor_allow, {"none"});
  static const std::string salt = auth::nkey_text(auth::key_role::server, jwt::random_seed());
  made.monitor_salt = salt;
  for (const config::monitor_login& each : from.logins)
    made.monitor_logins.push_back(each.user + ':' + monitor_verifier(each.secret.reveal(), salt));
}

/// Adds the links and the services, and the names of users if there is room for them.
std::string text_within_limit(plane::server_settings made, const config::options& options,
                              const protocol::server_info& identity,
                              const other_listeners& listens) {
  const auto whole_text = [&] {
    protocol::json_object_writer text;
    write_settings(text, made);
    add_links(text, options, identity, listens);
    if (options.services.is_on()) write_settings(text, services_settings_of(options));
    return std::move(text).finish();
  };
  if (options.has_links()) made.user_names = first_user_names(options.authorization);
  if (std::string text = whole_text(); text.size() <= status_memory::settings_bytes_max)
    return text;
  made.user_names.clear();
  return whole_text();
}

}  // namespace

std::string settings_text(const config::options& options, const protocol::server_info& identity,
                          const broker::options& rules, const other_listeners& listens,
                          const server_times& times, std::size_t workers) {
  plane::server_settings made;
  assign_part<plane::server_block>(made, options);
  made.server_id = identity.server_id;
  made.server_name = identity.server_name;
  made.version = identity.version;
  made.wirebird = config::wirebird_version;
  made.proto = identity.proto;
  made.go = identity.go;
  made.host = identity.host;
  made.port = identity.port;
  made.listen_host = options.host;
  made.listen_port = options.client_advertise.empty() ? identity.port : options.port;
  made.auth_required = identity.auth_required;
  made.auth_timeout = rules.login.timeout;
  made.tls.is_required = identity.tls_required;
  made.tls.verifies = identity.tls_verify;
  if (options.tls) made.tls.timeout = options.tls->rules.timeout;
  made.tls.expiries = certificate_expiries_of(options);
  add_ocsp_settings(made, options);
  made.tls.ocsp_peer_cache = listens.ocsp_cache;
  made.lame_duck = identity.ldm;
  made.has_reload_failed = listens.has_reload_failed;
  made.connect_urls = identity.connect_urls;
  if (options.websocket.port) add_websocket(made.websocket, options, identity.websocket);
  if (identity.mqtt_port != 0) {
    made.mqtt_host = identity.mqtt_host;
    made.mqtt_port = identity.mqtt_port;
    made.mqtt_options = mqtt_options_json(options.mqtt);
  }
  made.max_connections = rules.max_connections;
  const bool limits_subscriptions = rules.max_subscriptions != UINT32_MAX;
  made.max_subscriptions = limits_subscriptions ? rules.max_subscriptions : 0;
  made.ping_interval = rules.ping_interval;
  made.ping_max = rules.ping_max;
  made.http_host = listens.http_host;
  (options.monitor.tls ? made.tls.https_port : made.http_port) = listens.http_port;
  const std::string& base = options.monitor.base_path;
  made.http_base_path = base == "/" ? "" : base;
  made.max_control_line = rules.limits.max_control_line;
  made.max_payload = rules.limits.max_payload;
  made.max_pending = rules.max_pending;
  made.write_deadline = rules.write_deadline;
  made.start_ns = times.start_ns;
  made.start_wall_ns = times.start_wall_ns;
  made.load_ns = times.load_ns;
  made.headers = rules.headers;
  if (!options.config_file.empty()) made.config_digest = digest_of(options);
  add_shown_options(made, options);
  made.pid = static_cast<std::uint64_t>(getpid());
  made.workers = workers;
  made.idle = name_of(options.idle);
  add_monitor_access(made, options.control);
  made.transport = options.nic.empty() ? "kernel" : "dpdk";
  if (!listens.engine.version.empty()) add_engine(made.engine, listens.engine);
  made.engine.domain = identity.domain;
  made.memory_budget = listens.memory_budget;
  made.discovery_prefix = options.services.prefix;
  if (options.services.is_on()) made.services_account = services_account(options);
  return text_within_limit(std::move(made), options, identity, listens);
}

}  // namespace wirebird::agent
