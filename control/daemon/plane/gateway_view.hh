#pragma once

#include "control/common/host_port.hh"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace wirebird::control {

/// The block `gateway` of wirebird's configuration. Durations are in nanoseconds.
struct gateway_settings {
  std::string name;  ///< of this cluster; empty: the server has no gateways
  std::string host;
  std::uint64_t port = 0;
  std::string advertise;
  std::string url;  ///< `host:port` that other clusters dial
  std::map<std::string, std::vector<host_port>> remotes;
  bool auth_required = false;
  bool has_tls = false;
  bool rejects_unknown = false;
  std::uint64_t auth_timeout = 0;
  std::uint64_t tls_timeout = 2'000'000'000;
  std::uint64_t connect_retries = 0;
  std::uint64_t backoff_max = 0;

  [[nodiscard]] static gateway_settings parse(const std::string& json);
};

/// The gateways as the endpoints show them; the shared memory has their statistics.
struct gateway_view {
  struct link {
    std::uint64_t id = 0;  ///< connection id
    std::string cluster;
    std::string peer_id;
    host_port address;  ///< of the peer's end
    bool is_outbound = false;
  };

  gateway_settings settings{};
  std::vector<link> links{};  ///< by cluster and id
};

}  // namespace wirebird::control
