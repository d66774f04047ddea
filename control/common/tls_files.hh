#pragma once

#include <string>

namespace wirebird::control {

/// PEM files of a TLS client. They are read for each use, so renewed files need no restart.
struct tls_files {
  std::string ca_file{};    ///< the only trusted authorities; empty: those of the machine
  std::string cert_file{};  ///< the client certificate; empty: none
  std::string key_file{};   ///< its key; empty: the key is in `cert_file`

  [[nodiscard]] bool operator==(const tls_files&) const = default;
};

}  // namespace wirebird::control
