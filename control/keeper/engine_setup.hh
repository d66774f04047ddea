#pragma once

#include "control/config/engine/derivation.hh"

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace wirebird::agent {

/// What `$JS.API.INFO` has to show of one tier. -1: no limit.
struct expected_limits {
  std::int64_t memory = -1;
  std::int64_t storage = -1;
  std::int64_t streams = -1;
  std::int64_t consumers = -1;

  [[nodiscard]] bool operator==(const expected_limits&) const = default;
};

inline constexpr unsigned replicas_max = 5;
/// A bit mask of the tiers R1 to R5.
using tier_set = unsigned;

[[nodiscard]] constexpr tier_set tier_of(unsigned replicas) noexcept {
  return replicas <= replicas_max ? 1U << replicas : 0;
}
[[nodiscard]] inline std::string tier_name(unsigned replicas) {
  return {'R', static_cast<char>('0' + replicas)};
}

/// The tiers that an account's token lacks, and that the engine's copy has for existing streams and
/// consumers. See server/engine/extra_tiers.hh.
struct extra_tiers {
  tier_set present = 0;
  tier_set with_storage = 0;  ///< the other tiers serve only consumers
  bool is_opening = false;    ///< the engine may not have opened all streams and consumers yet

  [[nodiscard]] bool operator==(const extra_tiers&) const = default;
};

/// An account that has or had JetStream.
struct account_setup {
  /// Limits without tiers have the empty name. Without any, the account has no JetStream.
  std::map<std::string, expected_limits> tiers;
  std::string token;  ///< the engine's copy; empty for a configured account
  extra_tiers extra{};

  [[nodiscard]] bool operator==(const account_setup&) const = default;
};

/// The state that wirebird wants of the engine: the content of keeper_command::configure.
struct engine_setup {
  std::uint64_t serial = 0;
  std::string secret;  ///< the supervisor's password, or its bearer token
  std::string body;    ///< of config::engine_configuration
  config::engine_link_options links;
  std::int64_t link_payload = 0;  ///< `max_payload` while new links open; 0: as in `body`
  std::set<std::string> known;    ///< accounts that may get a link
  std::map<std::string, account_setup> accounts;
  std::set<std::string> migrating;  ///< accounts in which a clustered engine must lead nothing
  bool is_leaving = false;          ///< a clustered engine's server is in lame duck mode
  bool syncs_always = false;        ///< `body` has `sync_interval: always`
};

[[nodiscard]] std::string encode_setup(engine_setup);
[[nodiscard]] engine_setup decode_setup(const std::string&);

}  // namespace wirebird::agent
