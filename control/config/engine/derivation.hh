#pragma once

#include "control/config/engine/version.hh"
#include "control/config/options.hh"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// The configuration file of the storage engine, derived from Wirebird's options. The engine only
/// uses loopback addresses. It has no imports, exports or mappings: Wirebird applies those for it.
namespace wirebird::config {

/// The engine's user in its system account, through which its supervisor asks it.
inline constexpr std::string_view engine_supervisor_user = "wirebird-supervisor";

/// What the derivation needs besides the options.
struct engine_terms {
  engine_version version;
  std::string store_dir;
  std::uint16_t link_port = 0;  ///< Wirebird's listener for the engine
  std::string secret;           ///< hexadecimal; the password of the link and of internal users
  std::vector<engine_account> accounts;  ///< those with JetStream
  std::set<std::string> former;          ///< accounts that running links may still name
};

struct engine_configuration {
  std::string body;
  /// The part that nats-server cannot reload: the leaf remotes of a standalone engine.
  std::string links;
  std::size_t link_count = 0;  ///< connections that the engine opens to Wirebird
};

/// The accounts of the options that may use JetStream: those that enable it, or else `$G` if there
/// is no other account but the system account.
[[nodiscard]] std::vector<engine_account> jetstream_accounts(const options&);

[[nodiscard]] engine_configuration derive_engine_configuration(const options&, const engine_terms&);

}  // namespace wirebird::config
