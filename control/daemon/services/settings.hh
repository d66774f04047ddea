#pragma once

#include "protocol/plane/settings.hh"

#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::control {

/// The block `services` of the configuration: see docs/options.md.
struct services_settings : protocol::plane::services_settings {
  using protocol::plane::services_settings::services_settings;
  std::uint64_t max_control_line = 0;  ///< the broker's, in bytes
  std::string account;                 ///< that the login leads to
  /// The gateway needs a login, and one that is configured or that cannot fail is used too.
  bool logs_in = false;

  /// Whether a service must run on this machine to be reached on the loopback.
  [[nodiscard]] bool guards_loopback() const noexcept { return has_gateway && proxy_allow.empty(); }

  /// `json`: the settings in the shared memory.
  [[nodiscard]] static services_settings parse(const std::string& json);
  [[nodiscard]] bool operator==(const services_settings&) const = default;
};

}  // namespace wirebird::control
