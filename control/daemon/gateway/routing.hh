#pragma once

#include "control/daemon/gateway/results.hh"
#include "control/daemon/services/settings.hh"
#include "control/registry/instance.hh"

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace wirebird::control::gateway {

/// The parts of `/NAME@VERSION/a/b?query`, as views.
struct service_path {
  std::string_view prefix;  ///< `/NAME@VERSION`
  std::string_view name;
  std::string_view version;  ///< empty: none
  std::string_view rest;     ///< `/a/b`, or empty
  std::string_view query;    ///< with its `?`, or empty

  /// Takes the absolute form too. returns: nothing if the target does not begin with a name.
  [[nodiscard]] static std::optional<service_path> parse(std::string_view target);
};

/// `ADDRESS:PORT` of plain HTTP instances, as views into them.
using http_addresses = std::vector<std::string_view>;
/// Where a request goes: nowhere for this reason, to a subject, or to one of the addresses.
using destination = std::variant<result, std::string, http_addresses>;

/// Applies the rules of docs/services.md. `instances`: all with the path's name. Any thread.
[[nodiscard]] destination find_destination(const service_path&,
                                           std::span<const service_instance* const> instances,
                                           const services_settings&);

}  // namespace wirebird::control::gateway
