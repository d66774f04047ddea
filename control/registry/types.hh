#pragma once

#include "control/common/http_client.hh"
#include "control/registry/cluster_types.hh"
#include "protocol/plane/settings.hh"

#include <chrono>
#include <map>
#include <string>
#include <vector>

namespace wirebird::control {

/// What a server or an instance of an HTTP service says about itself in a registry. Addresses are
/// `host:port`; empty: it has none.
struct server_entry {
  std::string id{};
  std::string name{};
  std::string route{};    ///< where other servers connect
  std::string client{};   ///< where clients connect
  std::string monitor{};  ///< monitoring pages
  std::string version{};
  std::vector<std::string> tags{};
  std::string http{};  ///< only an instance has it, and no other address; `name` is its service

  [[nodiscard]] bool operator==(const server_entry&) const = default;
  [[nodiscard]] std::string to_json() const;
  /// returns: an entry without id for text that is no such object.
  [[nodiscard]] static server_entry parse(const std::string& json);
};

/// Where other servers take routes, each with the DNS name that led there (empty: none). Under TLS
/// the server's certificate may have that name instead of the address.
using found_routes = std::map<host_port, std::string>;

/// Options of discovery, and what this server says about itself.
struct discovery_settings : protocol::plane::discovery_block {
  using protocol::plane::discovery_block::discovery_block;
  std::vector<http_endpoint> etcd;
  tls_files etcd_tls;
  std::vector<http_endpoint> consul;
  tls_files consul_tls;
  std::chrono::seconds ttl{};   ///< after which registries forget a silent server
  bool with_instances = false;  ///< views have the instances of HTTP services, too

  int server_pid = 0;  ///< of wirebird
  /// Addresses without a host stand for every address of this server.
  server_entry self;
  std::vector<std::string> own_hosts;  ///< those that others reach, the best one first

  [[nodiscard]] bool operator==(const discovery_settings&) const = default;
  [[nodiscard]] bool is_on() const { return !dns.empty() || !etcd.empty() || !consul.empty(); }
  /// Reads wirebird's settings. Missing members keep their defaults.
  [[nodiscard]] static discovery_settings parse(const std::string& json);
};

}  // namespace wirebird::control
