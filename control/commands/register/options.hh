#pragma once

#include "control/commands/connect/settings.hh"
#include "control/registry/instance.hh"
#include "control/registry/types.hh"

#include <string>
#include <vector>

namespace wirebird::commands {

/// What `wirebird register` was told. Times are in seconds.
struct register_options {
  control::discovery_settings registries;  ///< `self` is the instance, without its address
  connect_settings tier;                   ///< without servers, only registries list the instance
  std::vector<std::string> program;        ///< empty: the HTTP server runs by other means
  /// Where the HTTP server may be, the best place last. The first check that passes decides.
  std::vector<control::host_port> places;
  std::string prefix{control::default_service_prefix};  ///< of the discovery subjects
  std::string check = "/";
  double interval = 1;
  int failures = 2;  ///< checks in a row that withdraw the instance
  double drain = 3;
  double grace = 10;
  bool as_json = false;

  /// Throws `help` or a failure.
  [[nodiscard]] static register_options parse(const std::vector<std::string>& arguments);
};

}  // namespace wirebird::commands
