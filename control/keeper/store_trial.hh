#pragma once

#include "control/keeper/engine_identity.hh"

#include <filesystem>
#include <string>

namespace wirebird::agent {

struct store_trial {
  bool has_identity = true;   ///< false: this process lacks the rights to assume it
  std::string denied_path{};  ///< the first that the identity cannot use; empty: there is none
  std::string repair{};       ///< a shell command for root that makes all such paths usable

  [[nodiscard]] bool has_passed() const noexcept { return has_identity && denied_path.empty(); }
};

/// Finds out whether an engine with that identity could use all of the store at this absolute path.
/// nats-server skips the accounts, streams and consumers that it cannot read, and starts anyway.
///
/// A child process assumes the identity and asks the kernel, so ACLs and network file systems count
/// as they do for the engine. No file changes. A trial that cannot be made has passed.
[[nodiscard]] store_trial try_store(const std::filesystem::path& store, const engine_identity&);

}  // namespace wirebird::agent
