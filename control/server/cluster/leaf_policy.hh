#pragma once

#include "control/config/options.hh"
#include "control/server/cluster/link_policy.hh"
#include "control/server/cluster/route_registry.hh"
#include "control/server/network/sha256.hh"
#include "dataplane/broker/options.hh"
#include "protocol/plane/settings.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::agent {

/// returns: what workers know about leaf nodes. `of_clients`: the rules for logins of clients.
[[nodiscard]] std::shared_ptr<const broker::leaf_rules> leaf_rules_of(
    const config::options&, const broker::login_rules& of_clients);
/// For wirebird-control. `port`: of the listener; 0 without one.
[[nodiscard]] protocol::plane::leaf_settings leaf_settings_of(const config::options&,
                                                              std::uint16_t port);

/// The secrets of dialled leaf connections. Accepted ones never reach the registry. Main thread.
class leaf_policy final : public link_policy {
 public:
  explicit leaf_policy(route_registry& registry) noexcept : registry_(registry) {}

  /// Closes the connections whose credentials file has other valid credentials now.
  void use(const config::options& next);

  [[nodiscard]] std::size_t links_max() const override { return 4096; }
  [[nodiscard]] std::optional<link_login> login() const override { return std::nullopt; }
  /// Reads the remote's credentials file.
  [[nodiscard]] dial_terms dial(const protocol::plane::dial_route&) const override;
  [[nodiscard]] bool keeps_info(std::string_view) const override { return true; }

 private:
  route_registry& registry_;
  std::vector<config::remote_hub> remotes_;
  /// The digest of the credentials file at the last dial, by the key of the remote.
  mutable std::map<std::string, sha256_digest> dialled_credentials_;
  bool uses_one_worker_ = false;  ///< the connections share its broker::remote_accounts
};

}  // namespace wirebird::agent
