#pragma once

#include "control/config/route_url.hh"
#include "control/config/tls_block.hh"
#include "dataplane/auth/rules.hh"
#include "dataplane/base/time.hh"
#include "protocol/broker_options.hh"
#include "protocol/plane/shared_options.hh"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::config {

/// An HTTP proxy through which a hub is dialled.
struct http_proxy {
  route_url address;  ///< with the login
  duration timeout = std::chrono::seconds(5);
  std::optional<tls_block> tls{};  ///< set exactly if the scheme is `https`
};

/// One hub that this server dials for one account.
struct remote_hub : protocol::broker_remote_options {
  /// Differs between remotes, and stays the same while account, URLs and login do.
  std::string key;
  std::vector<route_url> urls;
  bool has_secure_url = false;  ///< `tls://` or `wss://`
  std::string credentials;      ///< path of a file, which is read for each attempt
  auth::secret seed;            ///< of a user's nkey
  std::optional<tls_block> tls;
  std::optional<http_proxy> proxy;
  std::optional<duration> migrate_delay;  ///< set by `js_cluster_migrate`
  bool is_ordered = false;
  bool ignores_gossip = false;
  bool is_disabled = false;
};

/// Leaf nodes in both roles; nats-server's defaults.
struct leaf_options : listener_options, protocol::plane::leaf_block, protocol::broker_leaf_options {
  std::string advertise;  ///< host[:port] that leaf nodes dial; empty: ours
  bool no_advertise = false;
  std::vector<auth::user> users;  ///< empty: leaf nodes log in as clients do
  std::string account;            ///< of leaf nodes that need no login; empty: `$G`
  duration auth_timeout{};        ///< 0: the default, see login_time()
  duration write_deadline{};      ///< 0: as for clients
  std::string write_timeout;      ///< as in client_limits
  duration dial_timeout{};        ///< 0: the default
  std::vector<remote_hub> remotes;
  /// For remotes without a block `tls`: it trusts the authorities of the system.
  std::optional<tls_block> usual_remote_tls;

  [[nodiscard]] bool is_on() const noexcept { return port || !remotes.empty(); }
  [[nodiscard]] bool migrates_leaders() const noexcept {
    return std::ranges::any_of(remotes,
                               [](const remote_hub& one) { return one.migrate_delay.has_value(); });
  }
  [[nodiscard]] duration login_time() const noexcept {
    if (auth_timeout != duration::zero()) return auth_timeout;
    return tls ? tls->rules.timeout + std::chrono::seconds(1) : auth::default_timeout;
  }
};

}  // namespace wirebird::config
