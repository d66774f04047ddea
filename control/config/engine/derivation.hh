#pragma once

#include "control/config/engine/version.hh"
#include "control/config/options.hh"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// The configuration file of the storage engine, derived from Wirebird's options. The engine only
/// uses loopback addresses. It has no imports, exports or mappings: Wirebird applies those for it.
namespace wirebird::config {

/// The engine's user in its system account, through which its supervisor asks it.
inline constexpr std::string_view engine_supervisor_user = "wirebird-supervisor";

/// Follows the secret in the password of a link whose account the engine did not know at its start.
inline constexpr std::string_view later_link_suffix = "-later";

/// What the derivation needs besides the options.
struct engine_inputs {
  engine_version version;
  std::string store_dir;
  std::uint16_t link_port = 0;  ///< Wirebird's listener for the engine
  std::string secret;           ///< hexadecimal; the password of the link and of internal users
  std::vector<engine_account> accounts;  ///< those with JetStream
  std::set<std::string> former;          ///< accounts that a running engine must not lose
  /// If set, the engine has no configured accounts, and fetches tokens of this operator.
  std::string operator_token;
  std::string resolver_url;
  std::string system_key;  ///< of the system account, with `operator_token`
  /// `max_memory_store` if the options have none; 0: the engine chooses it.
  std::int64_t default_memory_store = 0;
};

struct engine_configuration {
  std::string body;                  ///< a whole file, without the links of a standalone engine
  std::int64_t payload_ceiling = 0;  ///< the highest `max_payload` that a reload may set
};

/// How a standalone engine reaches Wirebird.
struct engine_link_options {
  engine_version version;
  std::uint16_t port = 0;
  std::string secret;
  std::string system_account;  ///< its name in Wirebird
  std::string system_account_in_engine;
};

/// The accounts of the options that may use JetStream: those that enable it, or else `$G` if there
/// is no other account but the system account.
[[nodiscard]] std::vector<engine_account> jetstream_accounts(const options&);

/// Whether the engine waits for the disk after each write, by `sync_interval: always`.
[[nodiscard]] bool engine_syncs_always(const options&);
/// Whether the engine's acknowledgements wait for syncs of the keeper, as they do unless
/// `sync_interval` is set.
[[nodiscard]] bool engine_has_group_commit(const options&);

[[nodiscard]] engine_configuration derive_engine_configuration(const options&,
                                                               const engine_inputs&);

/// The rest of a standalone engine's file. `first`: the accounts that it knew at its start, which
/// no reload may change. `linked`: the accounts with a link besides the system account; nothing:
/// there is no link at all.
[[nodiscard]] std::string derive_engine_links(const engine_link_options&,
                                              const std::set<std::string>& first,
                                              const std::optional<std::set<std::string>>& linked);

/// One remote for each account, to a loopback port and without a login.
struct plain_remotes {
  std::uint16_t port = 0;
  std::set<std::string> accounts;
};

/// The rest of a clustered engine's file. Each account of `migrating` gets a remote with
/// `js_cluster_migrate` that cannot connect, so the engine leads none of its streams and consumers.
[[nodiscard]] std::string derive_clustered_remotes(const plain_remotes&,
                                                   const std::set<std::string>& migrating);

}  // namespace wirebird::config
