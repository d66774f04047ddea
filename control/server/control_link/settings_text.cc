#include "control/server/control_link/settings_text.hh"

#include "control/config/effective.hh"
#include "control/config/host_port.hh"
#include "control/server/cluster/client_urls.hh"
#include "control/server/cluster/gateway_policy.hh"
#include "control/server/cluster/leaf_policy.hh"
#include "control/server/network/mqtt_listener.hh"
#include "control/server/network/sha256.hh"
#include "dataplane/tls/crypto/context.hh"
#include "protocol/plane/settings.hh"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <malloc.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

namespace keys = protocol::plane::keys;

std::vector<std::string> subjects_of(const std::vector<auth::subject_rule>& rules) {
  std::vector<std::string> subjects;
  for (const auth::subject_rule& each : rules) subjects.push_back(each.subject);
  return subjects;
}

/// The text of `--effective` has no secrets, so the digest cannot be used to guess one.
std::string digest_of(const config::options& options) {
  std::string text = config::effective(options);
  const sha256_digest digest = sha256(text);
  // Reading and printing a large configuration take several times the memory that stays in use.
  if (constexpr std::size_t large_bytes = std::size_t{1} << 20; text.size() > large_bytes) {
    std::string().swap(text);
    malloc_trim(0);
  }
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

void add_ocsp_settings(protocol::plane::settings_writer& text, const config::options& options,
                       const std::string& cache) {
  std::vector<std::string> uses;
  for (const auto& [use, block] :
       {std::pair{"client", &options.tls}, std::pair{"leaf", &options.leaf.tls},
        std::pair{"websocket", &options.websocket.tls}, std::pair{"mqtt", &options.mqtt.tls}})
    if (*block && (*block)->checks_revocation()) uses.emplace_back(use);
  if (!uses.empty()) text.set(keys::ocsp_peer_uses, uses);
  if (!cache.empty()) text.set(keys::ocsp_peer_cache, cache);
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
void add_cluster(protocol::plane::settings_writer& text, const config::cluster_options& from,
                 const other_listeners& listens) {
  const auto ns = [](duration value) { return static_cast<std::uint64_t>(value.count()); };
  std::vector<std::string> routes;
  for (const config::route_url& each : from.routes)
    routes.push_back(config::join_host_port(each.host, each.port));
  const bool is_drawn = from.name.empty();
  text.set(keys::cluster_name, is_drawn ? listens.drawn_cluster_name : from.name);
  text.set(keys::cluster_dynamic, is_drawn);
  text.set(keys::cluster_host, from.host);
  text.set(keys::cluster_port, std::uint64_t{listens.port_of(protocol::link_kind::route)});
  text.set(keys::cluster_advertise, from.advertise);
  text.set(keys::cluster_routes, routes);
  text.set(keys::cluster_auth_required, !from.user.empty());
  text.set(keys::cluster_auth_timeout, ns(from.auth_timeout));
  text.set(keys::cluster_tls, from.tls.has_value());
  if (from.tls) text.set(keys::cluster_tls_timeout, ns(from.tls->rules.timeout));
  text.set(keys::cluster_import_allow, subjects_of(from.imports.allow));
  text.set(keys::cluster_import_deny, subjects_of(from.imports.deny));
  text.set(keys::cluster_export_allow, subjects_of(from.exports.allow));
  text.set(keys::cluster_export_deny, subjects_of(from.exports.deny));
  text.set(keys::cluster_no_advertise, from.no_advertise);
  text.set(keys::cluster_leaf_origins, true);
  text.set(keys::cluster_connect_retries, std::uint64_t{from.connect_retries});
  text.set(keys::cluster_backoff_max, ns(from.backoff_max));
}

void add_websocket(protocol::plane::settings_writer& text, const config::options& options,
                   const protocol::websocket_info& told) {
  const auto ns = [](duration value) { return static_cast<std::uint64_t>(value.count()); };
  const config::websocket_options& from = options.websocket;
  const auth::listener_logins& logins = options.authorization.over_websocket;
  text.set(keys::websocket_host, from.host);
  text.set(keys::websocket_port, std::uint64_t{told.listen_port});
  text.set(keys::websocket_advertise, from.advertise);
  text.set(keys::websocket_told_host, told.host);
  text.set(keys::websocket_told_port, std::uint64_t{told.port});
  text.set(keys::websocket_urls, own_websocket_urls(options, told));
  text.set(keys::websocket_no_auth_user, logins.no_auth_user);
  text.set(keys::websocket_handshake_timeout, ns(from.handshake_timeout));
  text.set(keys::websocket_auth_timeout, ns(logins.timeout));
  text.set(keys::websocket_is_secure, told.is_secure);
  text.set(keys::websocket_no_tls, from.no_tls);
  text.set(keys::websocket_same_origin, from.same_origin);
  text.set(keys::websocket_allowed_origins, from.allowed_origins);
  text.set(keys::websocket_compression, from.compression);
  if (!from.tls) return;
  text.set(keys::websocket_tls_map, from.tls->maps_users);
  text.set(keys::websocket_pins, from.tls->rules.pins);
}

void add_discovery(protocol::plane::settings_writer& text, const config::discovery_options& from) {
  text.set(keys::discovery_dns, from.dns);
  text.set(keys::discovery_dns_server, from.dns_server);
  text.set(keys::discovery_etcd, from.etcd);
  text.set(keys::discovery_etcd_user, from.etcd_user);
  text.set(keys::discovery_etcd_password_file, from.etcd_password_file);
  text.set(keys::discovery_consul, from.consul);
  text.set(keys::discovery_consul_token_file, from.consul_token_file);
  text.set(keys::discovery_etcd_ca_file, from.etcd_ca_file);
  text.set(keys::discovery_etcd_cert_file, from.etcd_cert_file);
  text.set(keys::discovery_etcd_key_file, from.etcd_key_file);
  text.set(keys::discovery_consul_ca_file, from.consul_ca_file);
  text.set(keys::discovery_consul_cert_file, from.consul_cert_file);
  text.set(keys::discovery_consul_key_file, from.consul_key_file);
  text.set(keys::discovery_service, from.service);
  text.set(keys::discovery_ttl, static_cast<std::uint64_t>(from.ttl.count()));
}

void add_services(protocol::plane::settings_writer& text, const config::options& options) {
  const config::services_options& from = options.services;
  text.set(keys::services_account, services_account(options));
  text.set(keys::services, true);
  text.set(keys::services_gateway, from.gateway.has_value());
  text.set(keys::services_user, from.user);
  text.set(keys::services_password_file, from.password_file);
  text.set(keys::services_token_file, from.token_file);
  text.set(keys::services_timeout, static_cast<std::uint64_t>(from.timeout.count()));
  text.set(keys::services_max_body, std::uint64_t{from.max_body});
  text.set(keys::services_max_connections, std::uint64_t{from.max_connections});
  text.set(keys::services_max_requests, std::uint64_t{from.max_requests});
  text.set(keys::services_max_memory, from.max_memory);
  text.set(keys::services_proxy_allow, from.proxy_allow);
  text.set(keys::services_cors_origins, from.cors_origins);
  text.set(keys::services_prefix, from.prefix);
  text.set(keys::services_header_names, from.header_names);
  text.set(keys::services_utf8_headers, from.utf8_headers);
  text.set(keys::services_route_prereleases, from.route_prereleases);
  text.set(keys::services_keep_cookie_paths, from.keep_cookie_paths);
  text.set(keys::services_keep_redirect_urls, from.keep_redirect_urls);
  text.set(keys::services_no_via, from.no_via);
}

void add_mqtt(protocol::plane::settings_writer& text, const config::options& options,
              const protocol::server_info& identity) {
  text.set(keys::mqtt_host, identity.mqtt_host);
  text.set(keys::mqtt_port, std::uint64_t{identity.mqtt_port});
  text.set(keys::mqtt_options, mqtt_options_json(options.mqtt));
}

void add_engine(protocol::plane::settings_writer& text, const engine_status& engine) {
  text.set(keys::engine_version, engine.version);
  text.set(keys::engine_id, engine.id);
  text.set(keys::engine_restarts, engine.restarts);
  text.set(keys::engine_disk_full, engine.is_disk_full);
  if (!engine.peer_name.empty()) text.set(keys::peer_name, engine.peer_name);
}

/// What only monitoring reads.
void add_shown_options(protocol::plane::settings_writer& text, const config::options& options) {
  text.set(keys::git_commit, options.commit);
  text.set(keys::max_closed_clients, std::uint64_t{options.limits.max_closed_clients});
  text.set(keys::write_timeouts, std::vector<std::string>{"client", options.limits.write_timeout,
                                                          "cluster", options.cluster.write_timeout,
                                                          "gateway", options.gateways.write_timeout,
                                                          "leaf", options.leaf.write_timeout});
  std::vector<std::string> proxies;
  proxies.reserve(options.authorization.proxies.size());
  for (const auto& each : options.authorization.proxies) proxies.push_back(each->text);
  text.set(keys::trusted_proxies, proxies);
  text.set(keys::operator_tokens, operator_tokens_of(options.operators));
}

void add_links(protocol::plane::settings_writer& text, const config::options& options,
               const protocol::server_info& identity, const other_listeners& listens) {
  if (listens.port_of(protocol::link_kind::route) != 0 || options.leaf.is_on()) {
    text.set(keys::cluster_connect_reports, std::uint64_t{options.cluster.connect_reports});
    text.set(keys::cluster_reconnect_reports, std::uint64_t{options.cluster.reconnect_reports});
  }
  if (listens.port_of(protocol::link_kind::route) != 0) {
    add_cluster(text, options.cluster, listens);
    text.set(keys::client_urls, own_client_urls(options, identity));
    if (options.discovery.is_on()) {
      add_discovery(text, options.discovery);
      // Not what clients are told: that may be the address of a load balancer.
      text.set(keys::discovery_hosts, registered_hosts(options, identity));
      text.set(keys::discovery_client_host, options.host);
      text.set(keys::discovery_client_port,
               std::uint64_t{options.port == 0 ? identity.port : options.port});
    }
  }
  if (options.gateways.is_on())
    add_gateway_settings(text, options, listens.port_of(protocol::link_kind::gateway));
  if (options.leaf.is_on())
    add_leaf_settings(text, options, listens.port_of(protocol::link_kind::leaf));
}

}  // namespace

std::string settings_text(const config::options& options, const protocol::server_info& identity,
                          const broker::options& rules, const other_listeners& listens,
                          const server_times& times, std::size_t workers) {
  const auto number = [](auto value) { return static_cast<std::uint64_t>(value); };
  protocol::plane::settings_writer text;
  text.set(keys::server_id, identity.server_id);
  text.set(keys::server_name, identity.server_name);
  text.set(keys::version, identity.version);
  text.set(keys::wirebird, identity.wirebird_version);
  text.set(keys::proto, std::int64_t{identity.proto});
  text.set(keys::go, identity.go);
  text.set(keys::host, identity.host);
  text.set(keys::port, number(identity.port));
  std::string account(accounts::global_name);
  for (const auth::user& each : options.authorization.users)
    if (!each.account.empty() && each.account != options.system_account) account = each.account;
  text.set(keys::account, account);
  text.set(keys::system_account, options.system_account);
  text.set(keys::auth_required, identity.auth_required);
  text.set(keys::auth_timeout, number(rules.login.timeout.count()));
  text.set(keys::tls_required, identity.tls_required);
  text.set(keys::tls_verify, identity.tls_verify);
  if (options.tls) text.set(keys::tls_timeout, number(options.tls->rules.timeout.count()));
  text.set(keys::certificate_expiries, certificate_expiries_of(options));
  add_ocsp_settings(text, options, listens.ocsp_cache);
  text.set(keys::lame_duck, identity.ldm);
  text.set(keys::connect_urls, identity.connect_urls);
  if (options.websocket.port) add_websocket(text, options, identity.websocket);
  if (identity.mqtt_port != 0) add_mqtt(text, options, identity);
  text.set(keys::max_connections, number(rules.max_connections));
  const bool limits_subscriptions = rules.max_subscriptions != UINT32_MAX;
  text.set(keys::max_subscriptions, number(limits_subscriptions ? rules.max_subscriptions : 0));
  text.set(keys::ping_interval, number(rules.ping_interval.count()));
  text.set(keys::ping_max, number(rules.ping_max));
  text.set(keys::http_host, listens.http_host);
  text.set(options.monitor.tls ? keys::https_port : keys::http_port, number(listens.http_port));
  const std::string& base = options.monitor.base_path;
  text.set(keys::http_base_path, base == "/" ? "" : base);
  text.set(keys::max_control_line, number(rules.limits.max_control_line));
  text.set(keys::max_payload, number(rules.limits.max_payload));
  text.set(keys::max_pending, rules.max_pending);
  text.set(keys::write_deadline, number(rules.write_deadline.count()));
  text.set(keys::start_ns, times.start_ns);
  text.set(keys::start_wall_ns, times.start_wall_ns);
  text.set(keys::load_ns, times.load_ns);
  text.set(keys::client_advertise, options.client_advertise);
  text.set(keys::headers, rules.headers);
  text.set(keys::tags, options.server_tags);
  text.set(keys::metadata, options.server_metadata);
  if (!options.config_file.empty()) text.set(keys::config_digest, digest_of(options));
  add_shown_options(text, options);
  text.set(keys::pid, number(getpid()));
  text.set(keys::workers, number(workers));
  text.set(keys::monitor_allow, options.control.allow);
  if (options.services.proxy_protocol)
    text.set(keys::services_proxy_senders, options.proxy_protocol_trusted);
  text.set(keys::transport, options.nic.empty() ? "kernel" : "dpdk");
  add_links(text, options, identity, listens);
  if (!listens.engine.version.empty()) add_engine(text, listens.engine);
  // A server without an engine may have a domain too.
  if (!identity.domain.empty()) text.set(keys::engine_domain, identity.domain);
  if (options.services.is_on()) add_services(text, options);
  return std::move(text).finish();
}

}  // namespace wirebird::agent
