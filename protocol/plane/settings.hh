#pragma once

// What wirebird-control knows about the server: the shared options, and the values that wirebird
// derives from other options and from its state. Sizes are in bytes.

#include "protocol/plane/shared_options.hh"

namespace wirebird::protocol::plane {

inline constexpr std::chrono::seconds default_timeout{2};

struct tls_settings : setting_group {
  using setting_group::setting_group;
  bool is_required = setting(&is_required, "tls_required");
  bool verifies = setting(&verifies, "tls_verify");
  nanoseconds timeout = setting(&timeout, "tls_timeout", default_timeout);
  std::uint64_t https_port = setting(&https_port, "https_port");
  bool is_on_routes = setting(&is_on_routes, "cluster_tls");
  nanoseconds route_timeout = setting(&route_timeout, "cluster_tls_timeout", default_timeout);
  /// Three texts for each use of TLS: its name, when its first certificate expires, and when the
  /// earliest of all its certificates does. The times are seconds since 1970.
  text_list expiries = setting(&expiries, "certificate_expiries");
  /// Uses with `ocsp_peer`.
  text_list ocsp_peer_uses = setting(&ocsp_peer_uses, "ocsp_peer_uses");
  std::string ocsp_peer_cache = setting(&ocsp_peer_cache, "ocsp_peer_cache");  ///< JSON statistics
};

struct websocket_settings : websocket_block {
  using websocket_block::websocket_block;
  std::string host = setting(&host, "websocket_host");
  std::uint64_t port = setting(&port, "websocket_port");               ///< 0: there is no listener
  std::string told_host = setting(&told_host, "websocket_told_host");  ///< as in INFO
  std::uint64_t told_port = setting(&told_port, "websocket_told_port");
  text_list urls = setting(&urls, "websocket_urls");
  std::string no_auth_user = setting(&no_auth_user, "websocket_no_auth_user");
  nanoseconds auth_timeout = setting(&auth_timeout, "websocket_auth_timeout");
  bool is_secure = setting(&is_secure, "websocket_is_secure");
  bool tls_map = setting(&tls_map, "websocket_tls_map");
  text_list pins = setting(&pins, "websocket_pins");
};

struct engine_settings : setting_group {
  using setting_group::setting_group;
  std::string version = setting(&version, "engine_version");
  std::string id = setting(&id, "engine_id");              ///< empty while it is not ready
  std::string domain = setting(&domain, "engine_domain");  ///< also without an engine
  std::uint64_t restarts = setting(&restarts, "engine_restarts");
  bool is_disk_full = setting(&is_disk_full, "engine_disk_full");
  /// Replaces `server_name` on routes and in the system account, where a clustered engine has that
  /// name.
  std::string peer_name = setting(&peer_name, "peer_name");

  [[nodiscard]] bool is_on() const noexcept { return !version.empty(); }
};

struct server_settings : server_block {
  using server_block::server_block;
  std::string server_id = setting(&server_id, "server_id");
  std::string server_name = setting(&server_name, "server_name");
  std::string version = setting(&version, "version");     ///< of nats-server
  std::string wirebird = setting(&wirebird, "wirebird");  ///< Wirebird's own version
  std::string git_commit = setting(&git_commit, "git_commit");
  std::int64_t proto = setting(&proto, "proto", std::int64_t{1});
  std::string go = setting(&go, "go");
  text_list operator_tokens = setting(&operator_tokens, "operator_tokens");
  std::string config_digest = setting(&config_digest, "config_digest");
  std::uint64_t pid = setting(&pid, "pid");
  std::uint64_t workers = setting(&workers, "workers", 1U);
  std::string transport = setting(&transport, "transport");  ///< `kernel` or `dpdk`
  std::string idle = setting(&idle, "idle");                 ///< the strategy in effect
  std::uint64_t start_ns = setting(&start_ns, "start_ns");   ///< by the monotonic clock
  std::uint64_t start_wall_ns = setting(&start_wall_ns, "start_wall_ns");  ///< since 1970
  std::uint64_t load_ns = setting(&load_ns, "load_ns");  ///< monotonic time of the last reload
  bool lame_duck = setting(&lame_duck, "lame_duck");
  std::string host = setting(&host, "host");
  std::uint64_t port = setting(&port, "port");
  text_list connect_urls = setting(&connect_urls, "connect_urls");
  std::string services_account = setting(&services_account, "services_account");  ///< empty: none
  std::string discovery_prefix = setting(&discovery_prefix, "service_discovery_prefix", "$SRV");
  /// The part of the memory budget that is resident in the processes, and not in the kernel.
  std::uint64_t memory_budget = setting(&memory_budget, "memory_budget");
  bool auth_required = setting(&auth_required, "auth_required");
  nanoseconds auth_timeout = setting(&auth_timeout, "auth_timeout");
  nanoseconds cluster_auth_timeout =
      setting(&cluster_auth_timeout, "cluster_auth_timeout", default_timeout);
  bool headers = setting(&headers, "headers");
  std::uint64_t max_connections = setting(&max_connections, "max_connections");
  /// 0: no limit.
  std::uint64_t max_subscriptions = setting(&max_subscriptions, "max_subscriptions");
  std::uint64_t max_control_line = setting(&max_control_line, "max_control_line");
  std::uint64_t max_payload = setting(&max_payload, "max_payload");
  std::uint64_t max_pending = setting(&max_pending, "max_pending");
  nanoseconds ping_interval = setting(&ping_interval, "ping_interval");
  std::uint64_t ping_max = setting(&ping_max, "ping_max");
  nanoseconds write_deadline = setting(&write_deadline, "write_deadline");
  /// The name of a listener in /varz, or `client`, and its policy, in turns.
  text_list write_timeouts = setting(&write_timeouts, "write_timeouts");
  std::uint64_t max_closed_clients = setting(&max_closed_clients, "max_closed_clients", 10'000U);
  text_list trusted_proxies = setting(&trusted_proxies, "trusted_proxies");
  std::string http_host = setting(&http_host, "http_host");
  std::uint64_t http_port = setting(&http_port, "http_port");
  std::string http_base_path = setting(&http_base_path, "http_base_path");
  text_list monitor_allow = setting(&monitor_allow, "monitor_allow");
  /// With a login, the networks are in this list, and `monitor_allow` matches no address. A reader
  /// that does not check the login therefore shows nothing.
  text_list monitor_login_allow = setting(&monitor_login_allow, "monitor_login_allow");
  text_list monitor_logins = setting(&monitor_logins, "monitor_logins");  ///< `USER:HASH`
  text_list monitor_cors_origins = setting(&monitor_cors_origins, "monitor_cors_origins");
  /// The first users of the configuration, if the server has links and there is room for them.
  text_list user_names = setting(&user_names, "user_names");
  std::string monitor_salt = setting(&monitor_salt, "monitor_salt");
  /// The client port as configured; `host` and `port` are what the server advertises.
  std::string listen_host = setting(&listen_host, "listen_host");
  std::uint64_t listen_port = setting(&listen_port, "listen_port");  ///< 0: any free one
  bool has_reload_failed = setting(&has_reload_failed, "last_reload_failed");
  std::string mqtt_host = setting(&mqtt_host, "mqtt_host");
  std::uint64_t mqtt_port = setting(&mqtt_port, "mqtt_port");
  std::string mqtt_options = setting(&mqtt_options, "mqtt_options");  ///< JSON, as in /varz
  tls_settings tls{collector()};
  websocket_settings websocket{collector()};
  engine_settings engine{collector()};

  /// The name on routes and in the system account.
  [[nodiscard]] const std::string& peer_name() const noexcept {
    return engine.peer_name.empty() ? server_name : engine.peer_name;
  }
};

struct cluster_settings : cluster_block {
  using cluster_block::cluster_block;
  bool is_dynamic = setting(&is_dynamic, "cluster_dynamic");  ///< the name is random
  std::string host = setting(&host, "cluster_host");
  std::uint32_t port = setting(&port, "cluster_port");  ///< 0: no cluster
  text_list route_urls = setting(&route_urls, "cluster_routes");
  bool auth_required = setting(&auth_required, "cluster_auth_required");
  text_list import_allow = setting(&import_allow, "cluster_import_allow");
  text_list import_deny = setting(&import_deny, "cluster_import_deny");
  text_list export_allow = setting(&export_allow, "cluster_export_allow");
  text_list export_deny = setting(&export_deny, "cluster_export_deny");
  /// Always true. Without it, wirebird-control 0.8.0 does not offer leaf origins to routes.
  bool has_leaf_origins = setting(&has_leaf_origins, "cluster_leaf_origins");
  text_list client_urls = setting(&client_urls, "client_urls");  ///< `host:port` of this server

  [[nodiscard]] bool operator==(const cluster_settings&) const = default;
};

/// The name is empty without gateways.
struct gateway_settings : gateway_block {
  using gateway_block::gateway_block;
  std::string host = setting(&host, "gateway_host");
  std::uint64_t port = setting(&port, "gateway_port");
  std::string url = setting(&url, "gateway_url");  ///< `host:port` that other clusters dial
  keyed_list remote_urls = setting(&remote_urls, "gateway_remotes");  ///< by cluster name
  bool auth_required = setting(&auth_required, "gateway_auth_required");
  nanoseconds auth_timeout = setting(&auth_timeout, "gateway_auth_timeout");
  bool has_tls = setting(&has_tls, "gateway_tls");
  nanoseconds tls_timeout = setting(&tls_timeout, "gateway_tls_timeout", default_timeout);
};

struct leaf_settings : leaf_block {
  using leaf_block::leaf_block;
  bool is_on = setting(&is_on, "leaf_is_on");
  std::string host = setting(&host, "leaf_host");
  std::uint64_t port = setting(&port, "leaf_port");  ///< 0: no leaf node is accepted
  text_list urls = setting(&urls, "leafnode_urls");  ///< that leaf nodes dial
  nanoseconds auth_timeout = setting(&auth_timeout, "leaf_auth_timeout");
  nanoseconds tls_timeout = setting(&tls_timeout, "leaf_tls_timeout");
  bool has_tls = setting(&has_tls, "leaf_tls");
  bool tls_verifies = setting(&tls_verifies, "leaf_tls_verify");
  /// This list and the following ones are keyed by remote.
  keyed_list remote_accounts = setting(&remote_accounts, "leaf_remote_accounts");
  keyed_list remote_urls = setting(&remote_urls, "leaf_remote_urls");
  keyed_list denied_imports = setting(&denied_imports, "leaf_denied_imports");
  keyed_list denied_exports = setting(&denied_exports, "leaf_denied_exports");
  keyed_list remote_flags = setting(&remote_flags, "leaf_remote_flags");
  keyed_list remote_proxies = setting(&remote_proxies, "leaf_remote_proxies");

  // The values in `remote_flags`.
  static constexpr const char* ordered_flag = "no_randomize";
  static constexpr const char* ignores_gossip_flag = "ignore_discovered_servers";
};

/// What the server announces in registries.
struct discovery_addresses : setting_group {
  using setting_group::setting_group;
  /// For a listener on every address, the best one first. The default makes the server
  /// write an empty list too, because wirebird-control 0.8.0 guesses the hosts without this key.
  text_list hosts = setting(&hosts, "discovery_hosts", "");
  std::string client_host = setting(&client_host, "discovery_client_host");
  std::uint64_t client_port = setting(&client_port, "discovery_client_port");
};

struct services_settings : services_block {
  using services_block::services_block;
  bool is_on = setting(&is_on, "services");
  bool has_gateway = setting(&has_gateway, "services_gateway");
  /// The networks whose connections to the gateway begin with a PROXY header.
  text_list proxy_senders = setting(&proxy_senders, "services_proxy_senders");

  [[nodiscard]] bool operator==(const services_settings&) const = default;
};

}  // namespace wirebird::protocol::plane
