#pragma once

#include "protocol/plane/settings.hh"

#include <cstdint>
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
    std::vector<std::string> flags{};    ///< the switches that are on, by their names in the file
    std::vector<std::string> proxies{};  ///< `host:port` of its HTTP proxy; one at most
  };

  std::vector<remote> remotes;

  [[nodiscard]] static leaf_settings parse(const std::string& json);
};

}  // namespace wirebird::control
