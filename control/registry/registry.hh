#pragma once

#include "control/registry/types.hh"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// A place that lists a server, or an instance of a service, for a limited time. One thread uses an
/// object; calls wait, and failures are exceptions derived from std::exception.
class directory {
 public:
  virtual ~directory() = default;

  /// For logs.
  [[nodiscard]] virtual std::string name() const = 0;
  /// Announces this server or renews that; to be called at least once in a time to live.
  virtual void announce() = 0;
  /// Takes the announcement back, if this object has made one.
  virtual void withdraw() = 0;
};

/// A directory outside of the tier, which also tells what others have announced.
class registry : public directory {
 public:
  /// The first call returns at once, a later one when servers have come or gone, or after
  /// `wait_max`. returns: all servers that are announced, also this one.
  [[nodiscard]] virtual std::vector<server_entry> next_view() = 0;

  static constexpr std::chrono::seconds wait_max{20};
};

/// The registries that the settings name.
[[nodiscard]] std::vector<std::unique_ptr<registry>> make_registries(const discovery_settings&);

/// `self` with a host in each address: `reached` is our address as the registry sees it.
[[nodiscard]] server_entry complete_entry(const discovery_settings&, const std::string& reached);

/// returns: whether `name` has 1 to 64 letters, digits, `-` and `_`: safe in subjects, keys and
/// URLs.
[[nodiscard]] bool is_service_name(std::string_view name);

}  // namespace wirebird::control
