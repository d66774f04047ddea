#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::control {

/// The block `leafnodes` of wirebird's configuration. Durations are in nanoseconds.
struct leaf_settings {
  struct remote {
    std::string key;  ///< wirebird's name for it
    std::string account;
    std::vector<std::string> urls{};  ///< `host:port`
    std::vector<std::string> denied_imports{};
    std::vector<std::string> denied_exports{};
    std::vector<std::string> flags{};    ///< the switches that are on, by their names in the file
    std::vector<std::string> proxies{};  ///< `host:port` of its HTTP proxy; one at most
  };

  bool is_on = false;
  std::string host;
  std::uint64_t port = 0;         ///< 0: no leaf node is accepted
  std::vector<std::string> urls;  ///< that leaf nodes dial; empty with `no_advertise`
  std::uint64_t auth_timeout = 0;
  std::uint64_t tls_timeout = 0;
  bool has_tls = false;
  bool tls_verifies = false;
  std::uint64_t reconnect = 1'000'000'000;
  std::vector<remote> remotes;

  [[nodiscard]] static leaf_settings parse(const std::string& json);
};

}  // namespace wirebird::control
