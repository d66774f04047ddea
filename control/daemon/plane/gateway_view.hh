#pragma once

#include "control/common/host_port.hh"
#include "protocol/plane/settings.hh"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace wirebird::control {

/// The block `gateway` of wirebird's configuration.
struct gateway_settings : protocol::plane::gateway_settings {
  using protocol::plane::gateway_settings::gateway_settings;
  std::map<std::string, std::vector<host_port>> remotes;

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
