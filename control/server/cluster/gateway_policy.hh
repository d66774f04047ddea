#pragma once

#include "control/config/options.hh"
#include "control/server/cluster/link_policy.hh"
#include "control/server/cluster/route_registry.hh"
#include "protocol/plane/settings.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// returns: the token by which `_GR_` replies name a cluster, or the id of a server.
[[nodiscard]] std::string routed_reply_hash(std::string_view name);
/// returns: `_GR_.CLUSTER.SERVER.` of this server; empty without gateways.
[[nodiscard]] std::string routed_reply_prefix(const config::options&, std::string_view server_id);
/// For wirebird-control. `port`: of the listener.
[[nodiscard]] protocol::plane::gateway_settings gateway_settings_of(const config::options&,
                                                                    std::uint16_t port);

/// The logins and limits of gateways. Main thread.
class gateway_policy final : public link_policy {
 public:
  explicit gateway_policy(route_registry& registry) noexcept : registry_(registry) {}

  /// Users and passwords from now on. Closes the inbound gateways if their login has changed.
  void use(const config::gateway_options& next);

  [[nodiscard]] std::size_t links_max() const override { return 4096; }
  [[nodiscard]] std::optional<link_login> login() const override;
  [[nodiscard]] dial_terms dial(const protocol::plane::dial_route&) const override;
  [[nodiscard]] bool keeps_info(std::string_view json) const override;
  /// The hash of the peer's cluster, which control gives as the peer's name.
  [[nodiscard]] std::string terms(const protocol::plane::register_route& order) const override {
    return routed_reply_hash(order.peer_name);
  }

 private:
  route_registry& registry_;
  config::gateway_options options_;
};

}  // namespace wirebird::agent
