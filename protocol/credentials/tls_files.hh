#pragma once

#include <string>

struct ssl_ctx_st;

namespace wirebird {

/// PEM files of a TLS client. They are read for each use, so renewed files need no restart.
struct tls_files {
  std::string ca_file{};    ///< the only trusted authorities; empty: those of the machine
  std::string cert_file{};  ///< the client certificate; empty: none
  std::string key_file{};   ///< its key; empty: the key is in `cert_file`
  /// If set, http_client lets this load the files and verify the server in place of libcurl.
  /// `host` outlives the handshake. It may throw a std::exception.
  void (*prepare_https)(ssl_ctx_st*, const tls_files&, std::string& host) = nullptr;

  [[nodiscard]] bool operator==(const tls_files&) const = default;
};

}  // namespace wirebird
