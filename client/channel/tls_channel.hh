#pragma once

#include "client/channel/channel.hh"
#include "client/failure.hh"
#include "client/settings.hh"

#include <memory>

namespace wirebird::client {

/// The failure of a handshake in which the peer has ended the connection without sending a byte.
struct ignored_handshake : failure {
  using failure::failure;
};

/// For tls_files::prepare_https: verifies a monitoring port by the same rules as a client port,
/// except that the common name counts in a certificate without alternative names, as in libcurl.
void prepare_https(ssl_ctx_st*, const tls_files&, std::string& host);

/// Puts TLS on an open channel. open() of the result verifies the server's certificate and name.
/// Throws a std::runtime_error for a file that cannot be used.
[[nodiscard]] std::unique_ptr<channel> start_tls(std::unique_ptr<channel> below, const server_url&,
                                                 const connect_settings&);

/// As start_tls(), but accepts any certificate, so the result must never carry a login or a
/// message.
[[nodiscard]] std::unique_ptr<channel> start_unverified_tls(std::unique_ptr<channel> below,
                                                            const server_url&);

}  // namespace wirebird::client
