#pragma once

#include "control/jwt/account_claims.hh"

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::agent {

/// What the storage engine needs of an account's token.
struct jetstream_claims {
  std::string name;
  /// Limits without tiers have the empty name. Without any, the account has no JetStream.
  std::vector<std::pair<std::string, jwt::jetstream_limits>> tiers;
  bool owns_cluster_traffic = false;

  [[nodiscard]] bool operator==(const jetstream_claims&) const = default;
};

/// The loaded accounts whose tokens enable JetStream, by key.
using jetstream_accounts = std::map<std::string, jetstream_claims, std::less<>>;

/// How far the storage engine has followed those accounts.
struct engine_progress {
  bool has_engine = false;
  std::uint64_t version = 0;      ///< see account_resolver::jetstream_version()
  std::string error;              ///< why it has not applied that version
  std::set<std::string> refused;  ///< accounts whose limits do not fit

  [[nodiscard]] bool operator==(const engine_progress&) const = default;
};

}  // namespace wirebird::agent
