#pragma once

// The settings that wirebird passes to wirebird-control, as one JSON object in the shared memory.
// Both processes name a setting by its constant below, so a wrong name or type does not compile.
// JSON lets the two processes be of different versions: a reader ignores keys that it does not
// know, and keeps its default for a key that is absent. Durations are in nanoseconds, and sizes
// are in bytes. No setting holds a secret.

#include "protocol/json_reader.hh"
#include "protocol/json_writer.hh"

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace wirebird::protocol::plane {

/// The key and the type of one setting.
template <typename Value>
struct setting {
  std::string_view key;

  /// Binds the setting to the variable that read_settings() stores it in.
  [[nodiscard]] json_member into(Value& target) const noexcept { return {key, &target}; }
};

class settings_writer {
 public:
  template <typename Value>
  void set(setting<Value> which, const std::type_identity_t<Value>& value) {
    text_.add(which.key, value);
  }

  [[nodiscard]] std::string finish() && { return std::move(text_).finish(); }

 private:
  json_object_writer text_;
};

/// Stores the wanted settings in their variables. Reading stops at malformed text.
inline void read_settings(std::string_view json, std::initializer_list<json_member> wanted) {
  static_cast<void>(read_json_object(json, {wanted.begin(), wanted.size()}));
}

namespace keys {

using text_list = std::vector<std::string>;

// The server's identity.
inline constexpr setting<std::string> server_id{"server_id"};
inline constexpr setting<std::string> server_name{"server_name"};
inline constexpr setting<std::string> version{
    "version"};  ///< of nats-server, whose protocol the server speaks
inline constexpr setting<std::string> wirebird{"wirebird"};  ///< Wirebird's own version
inline constexpr setting<std::int64_t> proto{"proto"};
inline constexpr setting<std::string> go{"go"};
inline constexpr setting<text_list> tags{"tags"};
inline constexpr setting<text_list> metadata{"metadata"};  ///< keys and values in turns
inline constexpr setting<text_list> operator_tokens{"operator_tokens"};
inline constexpr setting<std::string> config_digest{"config_digest"};
inline constexpr setting<std::uint64_t> pid{"pid"};
inline constexpr setting<std::uint64_t> workers{"workers"};
inline constexpr setting<std::string> transport{"transport"};  ///< `kernel` or `dpdk`
inline constexpr setting<std::uint64_t> start_ns{"start_ns"};  ///< monotonic time of the start
inline constexpr setting<std::uint64_t> start_wall_ns{
    "start_wall_ns"};                                        ///< the same instant since 1970
inline constexpr setting<std::uint64_t> load_ns{"load_ns"};  ///< monotonic time of the last reload
inline constexpr setting<bool> lame_duck{"lame_duck"};

// The storage engine; absent without one.
inline constexpr setting<std::string> engine_version{"engine_version"};
inline constexpr setting<std::string> engine_id{"engine_id"};  ///< empty while it is not ready
inline constexpr setting<std::uint64_t> engine_restarts{"engine_restarts"};
inline constexpr setting<std::string> engine_domain{"engine_domain"};
inline constexpr setting<bool> engine_disk_full{"engine_disk_full"};
/// Replaces `server_name` on routes and in the system account, where a clustered engine has that
/// name. It stands behind `server_name`, so both can be read into one variable.
inline constexpr setting<std::string> peer_name{"peer_name"};
inline constexpr setting<std::string> mqtt_host{"mqtt_host"};
inline constexpr setting<std::uint64_t> mqtt_port{"mqtt_port"};
inline constexpr setting<std::string> mqtt_options{"mqtt_options"};  ///< JSON, as in /varz

// The client listener and its limits.
inline constexpr setting<std::string> host{"host"};
inline constexpr setting<std::uint64_t> port{"port"};
inline constexpr setting<std::string> client_advertise{"client_advertise"};
inline constexpr setting<text_list> connect_urls{"connect_urls"};
inline constexpr setting<text_list> client_urls{"client_urls"};
/// For a control of the last release, which knows only one account besides the system account.
inline constexpr setting<std::string> account{"account"};
inline constexpr setting<std::string> system_account{"system_account"};
inline constexpr setting<bool> auth_required{"auth_required"};
inline constexpr setting<std::uint64_t> auth_timeout{"auth_timeout"};
inline constexpr setting<bool> tls_required{"tls_required"};
inline constexpr setting<bool> tls_verify{"tls_verify"};
inline constexpr setting<std::uint64_t> tls_timeout{"tls_timeout"};
inline constexpr setting<bool> headers{"headers"};
inline constexpr setting<std::uint64_t> max_connections{"max_connections"};
inline constexpr setting<std::uint64_t> max_subscriptions{
    "max_subscriptions"};  ///< 0 means no limit
inline constexpr setting<std::uint64_t> max_control_line{"max_control_line"};
inline constexpr setting<std::uint64_t> max_payload{"max_payload"};
inline constexpr setting<std::uint64_t> max_pending{"max_pending"};
inline constexpr setting<std::uint64_t> ping_interval{"ping_interval"};
inline constexpr setting<std::uint64_t> ping_max{"ping_max"};
inline constexpr setting<std::uint64_t> write_deadline{"write_deadline"};
/// The name of a listener in /varz, or `client`, and its policy, in turns.
inline constexpr setting<text_list> write_timeouts{"write_timeouts"};
inline constexpr setting<std::uint64_t> max_closed_clients{"max_closed_clients"};
inline constexpr setting<text_list> trusted_proxies{"trusted_proxies"};
inline constexpr setting<std::string> git_commit{"git_commit"};

// Monitoring.
inline constexpr setting<std::string> http_host{"http_host"};
inline constexpr setting<std::uint64_t> http_port{"http_port"};
inline constexpr setting<std::uint64_t> https_port{"https_port"};
inline constexpr setting<std::string> http_base_path{"http_base_path"};
inline constexpr setting<text_list> monitor_allow{"monitor_allow"};
/// Three texts for each use of TLS: its name, when its first certificate expires, and when the
/// earliest of all its certificates does. The times are seconds since 1970.
inline constexpr setting<text_list> certificate_expiries{"certificate_expiries"};
/// The uses of TLS that have `ocsp_peer`, and the JSON object with the statistics of its cache.
inline constexpr setting<text_list> ocsp_peer_uses{"ocsp_peer_uses"};
inline constexpr setting<std::string> ocsp_peer_cache{"ocsp_peer_cache"};

// The cluster; absent without a route listener.
inline constexpr setting<std::string> cluster_name{"cluster_name"};
inline constexpr setting<bool> cluster_dynamic{
    "cluster_dynamic"};  ///< the name is random, not configured
inline constexpr setting<std::string> cluster_host{"cluster_host"};
inline constexpr setting<std::uint64_t> cluster_port{"cluster_port"};
inline constexpr setting<std::string> cluster_advertise{"cluster_advertise"};
inline constexpr setting<text_list> cluster_routes{"cluster_routes"};
inline constexpr setting<bool> cluster_auth_required{"cluster_auth_required"};
inline constexpr setting<std::uint64_t> cluster_auth_timeout{"cluster_auth_timeout"};
inline constexpr setting<bool> cluster_tls{"cluster_tls"};
inline constexpr setting<std::uint64_t> cluster_tls_timeout{"cluster_tls_timeout"};
inline constexpr setting<text_list> cluster_import_allow{"cluster_import_allow"};
inline constexpr setting<text_list> cluster_import_deny{"cluster_import_deny"};
inline constexpr setting<text_list> cluster_export_allow{"cluster_export_allow"};
inline constexpr setting<text_list> cluster_export_deny{"cluster_export_deny"};
inline constexpr setting<bool> cluster_no_advertise{"cluster_no_advertise"};
/// wirebird keeps the interest of routes by origin; an older one cannot read LS- with an origin.
inline constexpr setting<bool> cluster_leaf_origins{"cluster_leaf_origins"};
inline constexpr setting<std::uint64_t> cluster_connect_retries{"cluster_connect_retries"};
inline constexpr setting<std::uint64_t> cluster_connect_reports{"cluster_connect_reports"};
inline constexpr setting<std::uint64_t> cluster_reconnect_reports{"cluster_reconnect_reports"};
inline constexpr setting<std::uint64_t> cluster_backoff_max{"cluster_backoff_max"};

/// `host:port` at which other clusters dial this server; absent without a gateway listener.
inline constexpr setting<std::string> gateway_url{"gateway_url"};
/// `host:port` at which leaf nodes dial this server; absent without a listener for them.
inline constexpr setting<text_list> leafnode_urls{"leafnode_urls"};

// Leaf nodes; absent without them. Each list has the key of a remote and a value in turns.
inline constexpr setting<bool> leaf_is_on{"leaf_is_on"};
inline constexpr setting<std::string> leaf_host{"leaf_host"};
inline constexpr setting<std::uint64_t> leaf_port{"leaf_port"};
inline constexpr setting<std::uint64_t> leaf_auth_timeout{"leaf_auth_timeout"};
inline constexpr setting<std::uint64_t> leaf_tls_timeout{"leaf_tls_timeout"};
inline constexpr setting<bool> leaf_tls{"leaf_tls"};
inline constexpr setting<bool> leaf_tls_verify{"leaf_tls_verify"};
inline constexpr setting<std::uint64_t> leaf_reconnect{"leaf_reconnect"};
inline constexpr setting<text_list> leaf_remote_accounts{"leaf_remote_accounts"};
inline constexpr setting<text_list> leaf_remote_urls{"leaf_remote_urls"};
inline constexpr setting<text_list> leaf_denied_imports{"leaf_denied_imports"};
inline constexpr setting<text_list> leaf_denied_exports{"leaf_denied_exports"};
/// The values: `no_randomize`, `ignore_discovered_servers`.
inline constexpr setting<text_list> leaf_remote_flags{"leaf_remote_flags"};
inline constexpr setting<text_list> leaf_remote_proxies{"leaf_remote_proxies"};

// Gateways to other clusters; absent without them.
inline constexpr setting<std::string> gateway_name{"gateway_name"};
inline constexpr setting<std::string> gateway_host{"gateway_host"};
inline constexpr setting<std::uint64_t> gateway_port{"gateway_port"};
inline constexpr setting<std::string> gateway_advertise{"gateway_advertise"};
inline constexpr setting<text_list> gateway_remotes{"gateway_remotes"};  ///< name and URL in turns
inline constexpr setting<bool> gateway_auth_required{"gateway_auth_required"};
inline constexpr setting<std::uint64_t> gateway_auth_timeout{"gateway_auth_timeout"};
inline constexpr setting<bool> gateway_tls{"gateway_tls"};
inline constexpr setting<std::uint64_t> gateway_tls_timeout{"gateway_tls_timeout"};
inline constexpr setting<bool> gateway_rejects_unknown{"gateway_rejects_unknown"};
inline constexpr setting<std::uint64_t> gateway_connect_retries{"gateway_connect_retries"};
inline constexpr setting<std::uint64_t> gateway_backoff_max{"gateway_backoff_max"};

// The WebSocket listener; absent without one.
inline constexpr setting<std::string> websocket_host{"websocket_host"};
inline constexpr setting<std::uint64_t> websocket_port{"websocket_port"};
inline constexpr setting<std::string> websocket_advertise{"websocket_advertise"};
inline constexpr setting<std::string> websocket_told_host{"websocket_told_host"};    ///< as in INFO
inline constexpr setting<std::uint64_t> websocket_told_port{"websocket_told_port"};  ///< as in INFO
inline constexpr setting<text_list> websocket_urls{"websocket_urls"};
inline constexpr setting<std::string> websocket_no_auth_user{"websocket_no_auth_user"};
inline constexpr setting<std::uint64_t> websocket_handshake_timeout{"websocket_handshake_timeout"};
inline constexpr setting<std::uint64_t> websocket_auth_timeout{"websocket_auth_timeout"};
inline constexpr setting<bool> websocket_is_secure{"websocket_is_secure"};
inline constexpr setting<bool> websocket_no_tls{"websocket_no_tls"};
inline constexpr setting<bool> websocket_same_origin{"websocket_same_origin"};
inline constexpr setting<text_list> websocket_allowed_origins{"websocket_allowed_origins"};
inline constexpr setting<bool> websocket_compression{"websocket_compression"};
inline constexpr setting<bool> websocket_tls_map{"websocket_tls_map"};
inline constexpr setting<text_list> websocket_pins{"websocket_pins"};

// Discovery; absent when it is off.
inline constexpr setting<text_list> discovery_dns{"discovery_dns"};
inline constexpr setting<std::string> discovery_dns_server{"discovery_dns_server"};
inline constexpr setting<text_list> discovery_etcd{"discovery_etcd"};
inline constexpr setting<std::string> discovery_etcd_user{"discovery_etcd_user"};
inline constexpr setting<std::string> discovery_etcd_password_file{"discovery_etcd_password_file"};
inline constexpr setting<text_list> discovery_consul{"discovery_consul"};
inline constexpr setting<std::string> discovery_consul_token_file{"discovery_consul_token_file"};
inline constexpr setting<std::string> discovery_etcd_ca_file{"discovery_etcd_ca_file"};
inline constexpr setting<std::string> discovery_etcd_cert_file{"discovery_etcd_cert_file"};
inline constexpr setting<std::string> discovery_etcd_key_file{"discovery_etcd_key_file"};
inline constexpr setting<std::string> discovery_consul_ca_file{"discovery_consul_ca_file"};
inline constexpr setting<std::string> discovery_consul_cert_file{"discovery_consul_cert_file"};
inline constexpr setting<std::string> discovery_consul_key_file{"discovery_consul_key_file"};
/// Hosts that registries may get for a listener on every address, the best one first.
inline constexpr setting<text_list> discovery_hosts{"discovery_hosts"};
inline constexpr setting<std::string> discovery_service{"discovery_service"};
inline constexpr setting<std::uint64_t> discovery_ttl{"discovery_ttl"};
inline constexpr setting<std::string> discovery_client_host{"discovery_client_host"};
inline constexpr setting<std::uint64_t> discovery_client_port{"discovery_client_port"};

// The service catalogue and the HTTP gateway; absent when they are off.
inline constexpr setting<bool> services{"services"};
inline constexpr setting<bool> services_gateway{"services_gateway"};
inline constexpr setting<std::string> services_user{"services_user"};
inline constexpr setting<std::string> services_account{"services_account"};  ///< of that user
inline constexpr setting<std::string> services_password_file{"services_password_file"};
inline constexpr setting<std::string> services_token_file{"services_token_file"};
inline constexpr setting<std::uint64_t> services_timeout{"services_timeout"};
inline constexpr setting<std::uint64_t> services_max_body{"services_max_body"};
inline constexpr setting<std::uint64_t> services_max_connections{"services_max_connections"};
inline constexpr setting<std::uint64_t> services_max_requests{"services_max_requests"};
/// The networks whose connections to the gateway begin with a PROXY header; absent: none do.
inline constexpr setting<text_list> services_proxy_senders{"services_proxy_senders"};
inline constexpr setting<std::uint64_t> services_max_memory{"services_max_memory"};
inline constexpr setting<text_list> services_proxy_allow{"services_proxy_allow"};
inline constexpr setting<text_list> services_cors_origins{"services_cors_origins"};
inline constexpr setting<std::string> services_prefix{"services_prefix"};
inline constexpr setting<std::string> services_header_names{"services_header_names"};
inline constexpr setting<bool> services_utf8_headers{"services_utf8_headers"};
inline constexpr setting<bool> services_route_prereleases{"services_route_prereleases"};
inline constexpr setting<bool> services_keep_cookie_paths{"services_keep_cookie_paths"};
inline constexpr setting<bool> services_keep_redirect_urls{"services_keep_redirect_urls"};
inline constexpr setting<bool> services_no_via{"services_no_via"};

}  // namespace keys

}  // namespace wirebird::protocol::plane
