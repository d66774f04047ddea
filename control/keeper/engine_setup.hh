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

/// An account that has or had JetStream.
struct account_setup {
  /// Limits without tiers have the empty name. Without any, the account has no JetStream.
  std::map<std::string, expected_limits> tiers;
  std::string token;  ///< the engine's copy; empty for a configured account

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
};

[[nodiscard]] std::string encode_setup(engine_setup);
[[nodiscard]] engine_setup decode_setup(const std::string&);

}  // namespace wirebird::agent
