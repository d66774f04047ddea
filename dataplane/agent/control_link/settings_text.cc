#include "dataplane/agent/control_link/settings_text.hh"

#include "dataplane/agent/cluster/client_urls.hh"
#include "dataplane/config/host_port.hh"
#include "protocol/json_writer.hh"

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include <unistd.h>

namespace wirebird::agent {

namespace {

std::vector<std::string> subjects_of(const std::vector<auth::subject_rule>& rules) {
  std::vector<std::string> subjects;
  for (const auth::subject_rule& each : rules) subjects.push_back(each.subject);
  return subjects;
}

/// No secrets: the agent adds the password of a route.
void add_cluster(protocol::json_object_writer& text, const config::cluster_options& from,
                 const other_listeners& listens) {
  const auto ns = [](duration value) { return static_cast<std::uint64_t>(value.count()); };
  std::vector<std::string> routes;
  for (const config::route_url& each : from.routes)
    routes.push_back(config::join_host_port(each.host, each.port));
  const bool is_drawn = from.name.empty();
  text.add("cluster_name", std::string_view(is_drawn ? listens.drawn_cluster_name : from.name));
  text.add("cluster_dynamic", is_drawn);
  text.add("cluster_host", std::string_view(from.host));
  text.add("cluster_port", std::uint64_t{listens.route_port});
  text.add("cluster_advertise", std::string_view(from.advertise));
  text.add("cluster_routes", routes);
  text.add("cluster_auth_required", !from.user.empty());
  text.add("cluster_auth_timeout", ns(from.auth_timeout));
  text.add("cluster_tls", from.tls.has_value());
  if (from.tls) text.add("cluster_tls_timeout", ns(from.tls->rules.timeout));
  text.add("cluster_import_allow", subjects_of(from.imports.allow));
  text.add("cluster_import_deny", subjects_of(from.imports.deny));
  text.add("cluster_export_allow", subjects_of(from.exports.allow));
  text.add("cluster_export_deny", subjects_of(from.exports.deny));
  text.add("cluster_no_advertise", from.no_advertise);
  text.add("cluster_connect_retries", std::uint64_t{from.connect_retries});
  text.add("cluster_connect_reports", std::uint64_t{from.connect_reports});
  text.add("cluster_reconnect_reports", std::uint64_t{from.reconnect_reports});
  text.add("cluster_backoff_max", ns(from.backoff_max));
}

void add_websocket(protocol::json_object_writer& text, const config::options& options,
                   const protocol::websocket_info& told) {
  const auto ns = [](duration value) { return static_cast<std::uint64_t>(value.count()); };
  const config::websocket_options& from = options.websocket;
  const auth::listener_logins& logins = options.authorization.over_websocket;
  text.add("websocket_host", std::string_view(from.host));
  text.add("websocket_port", std::uint64_t{told.listen_port});
  text.add("websocket_advertise", std::string_view(from.advertise));
  text.add("websocket_told_host", std::string_view(told.host));
  text.add("websocket_told_port", std::uint64_t{told.port});
  text.add("websocket_urls", own_websocket_urls(options, told));
  text.add("websocket_no_auth_user", std::string_view(logins.no_auth_user));
  text.add("websocket_handshake_timeout", ns(from.handshake_timeout));
  text.add("websocket_auth_timeout", ns(logins.timeout));
  text.add("websocket_is_secure", told.is_secure);
  text.add("websocket_no_tls", from.no_tls);
  text.add("websocket_same_origin", from.same_origin);
  text.add("websocket_allowed_origins", from.allowed_origins);
  text.add("websocket_compression", from.compression);
  if (!from.tls) return;
  text.add("websocket_tls_map", from.tls->maps_users);
  text.add("websocket_pins", from.tls->rules.pins);
}

void add_discovery(protocol::json_object_writer& text, const config::discovery_options& from) {
  text.add("discovery_dns", from.dns);
  text.add("discovery_dns_server", std::string_view(from.dns_server));
  text.add("discovery_etcd", from.etcd);
  text.add("discovery_etcd_user", std::string_view(from.etcd_user));
  text.add("discovery_etcd_password_file", std::string_view(from.etcd_password_file));
  text.add("discovery_consul", from.consul);
  text.add("discovery_consul_token_file", std::string_view(from.consul_token_file));
  text.add("discovery_service", std::string_view(from.service));
  text.add("discovery_ttl", static_cast<std::uint64_t>(from.ttl.count()));
}

void add_services(protocol::json_object_writer& text, const config::services_options& from) {
  text.add("services", true);
  text.add("services_gateway", from.gateway.has_value());
  text.add("services_user", std::string_view(from.user));
  text.add("services_password_file", std::string_view(from.password_file));
  text.add("services_token_file", std::string_view(from.token_file));
  text.add("services_timeout", static_cast<std::uint64_t>(from.timeout.count()));
  text.add("services_max_body", std::uint64_t{from.max_body});
  text.add("services_max_connections", std::uint64_t{from.max_connections});
  text.add("services_max_requests", std::uint64_t{from.max_requests});
  text.add("services_max_memory", from.max_memory);
  text.add("services_proxy_allow", from.proxy_allow);
}

}  // namespace

std::string settings_text(const config::options& options, const protocol::server_info& identity,
                          const broker::options& rules, const other_listeners& listens,
                          const server_times& times, std::size_t workers) {
  const auto number = [](auto value) { return static_cast<std::uint64_t>(value); };
  protocol::json_object_writer text;
  text.add("server_id", std::string_view(identity.server_id));
  text.add("server_name", std::string_view(identity.server_name));
  text.add("version", std::string_view(identity.version));
  text.add("wirebird", std::string_view(identity.wirebird_version));
  text.add("proto", std::int64_t{identity.proto});
  text.add("go", std::string_view(identity.go));
  text.add("host", std::string_view(identity.host));
  text.add("port", number(identity.port));
  text.add("account", std::string_view(rules.accounts.common));
  text.add("system_account", std::string_view(rules.accounts.system));
  text.add("auth_required", identity.auth_required);
  text.add("auth_timeout", number(rules.login.timeout.count()));
  text.add("tls_required", identity.tls_required);
  text.add("tls_verify", identity.tls_verify);
  if (options.tls) text.add("tls_timeout", number(options.tls->rules.timeout.count()));
  text.add("lame_duck", identity.ldm);
  text.add("connect_urls", identity.connect_urls);
  if (options.websocket.port) add_websocket(text, options, identity.websocket);
  text.add("max_connections", number(rules.max_connections));
  const bool limits_subscriptions = rules.max_subscriptions != UINT32_MAX;
  text.add("max_subscriptions", number(limits_subscriptions ? rules.max_subscriptions : 0));
  text.add("ping_interval", number(rules.ping_interval.count()));
  text.add("ping_max", number(rules.ping_max));
  text.add("http_host", std::string_view(listens.http_host));
  text.add(options.monitor.tls ? "https_port" : "http_port", number(listens.http_port));
  const std::string_view base = options.monitor.base_path;
  text.add("http_base_path", base == "/" ? std::string_view() : base);
  text.add("max_control_line", number(rules.limits.max_control_line));
  text.add("max_payload", number(rules.limits.max_payload));
  text.add("max_pending", rules.max_pending);
  text.add("write_deadline", number(rules.write_deadline.count()));
  text.add("start_ns", times.start_ns);
  text.add("start_wall_ns", times.start_wall_ns);
  text.add("load_ns", times.load_ns);
  text.add("client_advertise", std::string_view(options.client_advertise));
  text.add("headers", rules.headers);
  text.add("tags", options.server_tags);
  text.add("pid", number(getpid()));
  text.add("workers", number(workers));
  text.add("monitor_allow", options.control.allow);
  text.add("transport", std::string_view(options.nic.empty() ? "kernel" : "dpdk"));
  if (listens.route_port != 0) {
    add_cluster(text, options.cluster, listens);
    text.add("client_urls", own_client_urls(options, identity));
    if (options.discovery.is_on()) {
      add_discovery(text, options.discovery);
      // Not what clients are told: that may be the address of a load balancer.
      text.add("discovery_client_host", std::string_view(options.host));
      text.add("discovery_client_port", number(options.port == 0 ? identity.port : options.port));
    }
  }
  if (options.services.is_on()) add_services(text, options.services);
  return std::move(text).finish();
}

}  // namespace wirebird::agent
