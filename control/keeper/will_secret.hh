#pragma once

#include <string>

namespace wirebird::agent {

/// The secret with which a server seals the wills of MQTT sessions.
struct loaded_will_secret {
  std::string secret;
  bool is_kept = false;  ///< the next process with these streams gets the same secret
  bool is_old = false;   ///< an earlier process had it
  std::string warning{};
};

/// Reads the secret from a file of `store_dir`, which it creates if necessary. If `store_dir` is
/// empty or the file cannot be used, the secret lasts only for this process.
[[nodiscard]] loaded_will_secret load_will_secret(const std::string& store_dir);

}  // namespace wirebird::agent
