#pragma once

// The options that wirebird-control gets unchanged. The structs of the configuration and those of
// settings.hh both derive from these. The rows in control/config/rows describe the members.

#include "protocol/plane/setting.hh"

namespace wirebird::protocol::plane {

/// The top level of the file.
struct server_block : setting_group {
  using setting_group::setting_group;
  std::string client_advertise = setting(&client_advertise, "client_advertise");
  std::string system_account = setting(&system_account, "system_account", "$SYS");
  text_list server_tags = setting(&server_tags, "tags");
  /// Keys and values in turns, sorted by key.
  text_list server_metadata = setting(&server_metadata, "metadata");
};

struct cluster_block : setting_group {
  using setting_group::setting_group;
  std::string name = setting(&name, "cluster_name");
  std::string advertise = setting(&advertise, "cluster_advertise");
  bool no_advertise = setting(&no_advertise, "cluster_no_advertise");
  std::uint32_t connect_retries = setting(&connect_retries, "cluster_connect_retries");
  std::uint32_t connect_reports = setting(&connect_reports, "cluster_connect_reports", 3600U);
  std::uint32_t reconnect_reports = setting(&reconnect_reports, "cluster_reconnect_reports", 1U);
  nanoseconds backoff_max = setting(&backoff_max, "cluster_backoff_max");

  [[nodiscard]] bool operator==(const cluster_block&) const = default;
};

struct gateway_block : setting_group {
  using setting_group::setting_group;
  std::string name = setting(&name, "gateway_name");
  std::string advertise = setting(&advertise, "gateway_advertise");
  bool rejects_unknown = setting(&rejects_unknown, "gateway_rejects_unknown");
  std::uint32_t connect_retries = setting(&connect_retries, "gateway_connect_retries");
  nanoseconds backoff_max = setting(&backoff_max, "gateway_backoff_max");
};

struct leaf_block : setting_group {
  using setting_group::setting_group;
  nanoseconds reconnect = setting(&reconnect, "leaf_reconnect", std::chrono::seconds(1));
};

struct websocket_block : setting_group {
  using setting_group::setting_group;
  std::string advertise = setting(&advertise, "websocket_advertise");
  bool no_tls = setting(&no_tls, "websocket_no_tls");
  bool same_origin = setting(&same_origin, "websocket_same_origin");
  text_list allowed_origins = setting(&allowed_origins, "websocket_allowed_origins");
  bool compression = setting(&compression, "websocket_compression");
  nanoseconds handshake_timeout = setting(&handshake_timeout, "websocket_handshake_timeout");
};

struct discovery_block : setting_group {
  using setting_group::setting_group;
  text_list dns = setting(&dns, "discovery_dns");
  std::string dns_server = setting(&dns_server, "discovery_dns_server");
  text_list etcd_urls = setting(&etcd_urls, "discovery_etcd");
  std::string etcd_user = setting(&etcd_user, "discovery_etcd_user");
  std::string etcd_password_file = setting(&etcd_password_file, "discovery_etcd_password_file");
  std::string etcd_ca_file = setting(&etcd_ca_file, "discovery_etcd_ca_file");
  std::string etcd_cert_file = setting(&etcd_cert_file, "discovery_etcd_cert_file");
  std::string etcd_key_file = setting(&etcd_key_file, "discovery_etcd_key_file");
  text_list consul_urls = setting(&consul_urls, "discovery_consul");
  std::string consul_token_file = setting(&consul_token_file, "discovery_consul_token_file");
  std::string consul_ca_file = setting(&consul_ca_file, "discovery_consul_ca_file");
  std::string consul_cert_file = setting(&consul_cert_file, "discovery_consul_cert_file");
  std::string consul_key_file = setting(&consul_key_file, "discovery_consul_key_file");
  std::string service = setting(&service, "discovery_service", "nats");
  nanoseconds lease_time = setting(&lease_time, "discovery_ttl", std::chrono::seconds(10));

  [[nodiscard]] bool operator==(const discovery_block&) const = default;
};

struct services_block : setting_group {
  using setting_group::setting_group;
  std::string user = setting(&user, "services_user");
  std::string password_file = setting(&password_file, "services_password_file");
  std::string token_file = setting(&token_file, "services_token_file");
  nanoseconds timeout = setting(&timeout, "services_timeout", std::chrono::seconds(5));
  std::uint32_t max_body = setting(&max_body, "services_max_body", 1024U * 1024);
  std::uint32_t max_connections = setting(&max_connections, "services_max_connections", 4096U);
  std::uint32_t max_requests = setting(&max_requests, "services_max_requests", 1024U);
  std::uint64_t max_memory = setting(&max_memory, "services_max_memory", 64U * 1024 * 1024);
  text_list proxy_allow = setting(&proxy_allow, "services_proxy_allow");
  text_list cors_origins = setting(&cors_origins, "services_cors_origins");
  std::string prefix = setting(&prefix, "services_prefix", "$SRV");
  std::string header_names = setting(&header_names, "services_header_names", "both");
  bool utf8_headers = setting(&utf8_headers, "services_utf8_headers");
  bool route_prereleases = setting(&route_prereleases, "services_route_prereleases");
  bool keep_cookie_paths = setting(&keep_cookie_paths, "services_keep_cookie_paths");
  bool keep_redirect_urls = setting(&keep_redirect_urls, "services_keep_redirect_urls");
  bool no_via = setting(&no_via, "services_no_via");

  [[nodiscard]] bool operator==(const services_block&) const = default;
};

}  // namespace wirebird::protocol::plane
