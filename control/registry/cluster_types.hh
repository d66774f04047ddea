#pragma once

#include "control/common/host_port.hh"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::control {

/// Times that the state machine of the cluster gets; it reads no clock.
using instant = std::chrono::steady_clock::time_point;
using duration = std::chrono::steady_clock::duration;

/// Options of the cluster, and what the server says about itself to other servers.
struct cluster_settings {
  std::string server_id;
  std::string server_name;
  std::string version;  ///< of nats-server, whose dialect we speak
  std::string go;
  std::string wirebird;  ///< our own version
  std::int64_t max_payload = 0;

  std::string name;
  bool is_dynamic = false;  ///< `name` was drawn, not configured
  host_port listen;         ///< of the listener for routes; port 0: no cluster
  std::string advertise;    ///< host[:port] that other servers dial; empty: `listen`
  std::vector<host_port> routes;
  bool auth_required = false;
  bool has_tls = false;
  bool no_advertise = false;
  bool has_leaf_origins = false;      ///< wirebird keeps the interest of routes by origin
  std::uint64_t connect_retries = 0;  ///< further attempts for implicit routes
  std::uint64_t connect_reports = 3600;
  std::uint64_t reconnect_reports = 1;
  duration backoff_max{};  ///< pauses between attempts double up to this; below 1 s: always 1 s
  std::vector<std::string> import_allow, import_deny, export_allow, export_deny;
  std::vector<std::string> client_urls;       ///< where clients reach this server, `host:port`
  std::vector<std::string> websocket_urls{};  ///< the same over WebSocket
  std::string gateway_url{};                  ///< the same for other clusters
  std::vector<std::string> leafnode_urls{};   ///< the same for leaf nodes

  [[nodiscard]] bool operator==(const cluster_settings&) const = default;
  /// Reads wirebird's settings. Missing members keep their defaults.
  [[nodiscard]] static cluster_settings parse(const std::string& json);
};

}  // namespace wirebird::control
