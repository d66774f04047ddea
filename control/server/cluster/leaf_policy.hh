#pragma once

#include "control/config/options.hh"
#include "control/server/cluster/link_policy.hh"
#include "dataplane/broker/options.hh"
#include "protocol/plane/settings.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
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
  void use(const config::options& next) {
    remotes_ = next.leaf.remotes;
    uses_one_worker_ = !next.jetstream.is_on && !next.jetstream.domain.empty();
  }

  [[nodiscard]] std::size_t links_max() const override { return 4096; }
  [[nodiscard]] std::optional<link_login> login() const override { return std::nullopt; }
  /// Reads the remote's credentials file.
  [[nodiscard]] dial_terms dial(const protocol::plane::dial_route&) const override;
  [[nodiscard]] bool keeps_info(std::string_view) const override { return true; }

 private:
  std::vector<config::remote_hub> remotes_;
  bool uses_one_worker_ = false;  ///< the connections share its broker::remote_accounts
};

}  // namespace wirebird::agent
