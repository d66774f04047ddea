#pragma once

#include "control/config/options.hh"
#include "control/server/cluster/link_policy.hh"
#include "control/server/cluster/route_registry.hh"

#include <cstddef>
#include <optional>
#include <string_view>

namespace wirebird::agent {

/// The logins and limits of routes. Main thread.
class route_policy final : public link_policy {
 public:
  explicit route_policy(route_registry& registry) noexcept : registry_(registry) {}

  /// Users and passwords from now on. Closes the routes whose login or permissions differ from the
  /// last ones; they connect again under the new ones. Call it after the workers have those.
  void use(const config::cluster_options& next);

  [[nodiscard]] std::size_t links_max() const override { return 1024; }
  [[nodiscard]] std::optional<link_login> login() const override;
  [[nodiscard]] dial_terms dial(const protocol::plane::dial_route&) const override;
  [[nodiscard]] bool keeps_info(std::string_view json) const override;
  /// The hash by which `_GR_` replies name the peer.
  [[nodiscard]] std::string terms(const protocol::plane::register_route&) const override;

 private:
  route_registry& registry_;
  config::cluster_options cluster_;
};

}  // namespace wirebird::agent
