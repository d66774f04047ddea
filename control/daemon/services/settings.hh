#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::control {

/// The block `services` of the configuration: see docs/options.md.
struct services_settings {
  bool is_on = false;  ///< the catalogue runs
  bool has_gateway = false;
  std::vector<std::string> proxy_senders;  ///< networks that send PROXY headers; empty: none
  std::string user, password_file, token_file;
  std::uint64_t timeout_ns = 0;
  std::uint64_t max_body = 0, max_memory = 0;  ///< bytes
  std::uint64_t max_connections = 0, max_requests = 0;
  std::uint64_t max_control_line = 0;  ///< the broker's, in bytes
  std::vector<std::string> proxy_allow;
  std::vector<std::string> cors_origins;
  std::string prefix = "$SRV";
  std::string header_names = "both";
  bool utf8_headers = false, route_prereleases = false, keep_cookie_paths = false;
  bool keep_redirect_urls = false, no_via = false;

  /// `json`: the settings in the shared memory.
  [[nodiscard]] static services_settings parse(const std::string& json);
  [[nodiscard]] bool operator==(const services_settings&) const = default;
};

}  // namespace wirebird::control
