#pragma once

#include "control/keeper/engine_setup.hh"
#include "dataplane/base/result.hh"

#include <cstdint>
#include <string>
#include <string_view>

/// The supervisor's requests about accounts and their storage. Each blocks for a few seconds at
/// most.
namespace wirebird::agent {

struct engine_access {
  std::uint16_t port = 0;  ///< for clients
  std::string id;
  std::string secret;  ///< of engine_setup
};

struct account_status {
  bool is_enabled = false;
  bool is_as_expected = false;
};

/// The tiers in which an account has streams and consumers, in the whole cluster.
struct tier_usage {
  bool is_enabled = false;
  bool has_tiers = false;
  tier_set streams = 0;
  tier_set consumers = 0;
};

/// Of one kind of storage, in bytes.
struct storage_capacity {
  std::int64_t total = 0;
  std::int64_t reserved_by_streams = 0;
};

struct engine_capacity {
  storage_capacity memory;
  storage_capacity file;
};

/// An engine that has not loaded the account ignores the token, and fetches it when it needs it.
result<> push_token(const engine_access&, const std::string& account, const std::string& token);
/// Calls `$JS.API.INFO` in the name of the account, which also makes the engine load it.
result<account_status> check_account(const engine_access&, const std::string& account,
                                     const account_setup& expected);
/// returns: whether the engine says that it has loaded the account and enabled JetStream for it.
/// The request does not make it load the account.
[[nodiscard]] bool has_loaded_account(const engine_access&, const std::string& account);
/// Calls `$JS.API.INFO`, which the leader of the cluster answers.
result<tier_usage> read_tier_usage(const engine_access&, const std::string& account);
result<engine_capacity> read_capacity(const engine_access&);

/// Sends an empty request to the JetStream API on behalf of the account. returns: the reply.
result<std::string> request_in_account(const engine_access&, const std::string& account,
                                       std::string_view subject);

}  // namespace wirebird::agent
