#pragma once

#include "control/keeper/account_requests.hh"
#include "dataplane/base/result.hh"

#include <map>
#include <set>
#include <string>
#include <string_view>

/// What the engine's JSZ says about its accounts and streams. Each request blocks for a few seconds
/// at most.
namespace wirebird::agent {

/// `reply`: to a JSZ request for streams with their configuration.
result<bool> lists_memory_streams(std::string_view reply);
/// A restart would lose such streams.
result<bool> has_memory_streams(const engine_access&);
/// returns: the reply to keeper_command::measure, or to `measure_streams`.
[[nodiscard]] std::string describe_usage(const engine_access&, bool with_streams);

/// Accounts in which this engine leads a stream that does not hear from its mirror or a source.
result<std::set<std::string>> accounts_with_silent_sources(const engine_access&);

/// As check_account(), for a clustered engine. There, `$JS.API.INFO` shows only the leader's
/// limits. JSZ shows whether the account has JetStream here, and its storage limits unless it has
/// tiers.
result<account_status> check_clustered_account(const engine_access&, const std::string& account,
                                               const account_setup& expected);

/// returns: the name of one of the account's streams on this server for each number of replicas. It
/// is an error if the account has no JetStream in the engine.
result<std::map<unsigned, std::string>> streams_by_replicas(const engine_access&,
                                                            const std::string& account);
/// Whether a clustered engine has applied its leader's assignments of streams and consumers.
[[nodiscard]] bool has_current_assignments(const engine_access&);

}  // namespace wirebird::agent
