#pragma once

#include "control/common/host_port.hh"
#include "protocol/plane/settings.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::control {

/// The block `leafnodes` of wirebird's configuration.
struct leaf_settings : protocol::plane::leaf_settings {
  using protocol::plane::leaf_settings::leaf_settings;
  struct remote {
    std::string key;  ///< wirebird's name for it
    std::string account;
    std::vector<std::string> urls{};  ///< `host:port`
    std::vector<std::string> denied_imports{};
    std::vector<std::string> denied_exports{};
    bool is_ordered = false;  ///< its URLs are dialled in the configured order
    bool ignores_gossip = false;
    std::optional<host_port> proxy{};  ///< an HTTP proxy
  };

  std::vector<remote> remotes;

  [[nodiscard]] static leaf_settings parse(const std::string& json);
};

}  // namespace wirebird::control
