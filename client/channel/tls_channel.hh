#pragma once

#include "client/channel/channel.hh"
#include "client/settings.hh"

#include <memory>

namespace wirebird::client {

/// For tls_files::prepare_https: verifies a monitoring port by the same rules as a client port,
/// except that the common name counts in a certificate without alternative names, as in libcurl.
void prepare_https(ssl_ctx_st*, const tls_files&, std::string& host);

/// Puts TLS on an open channel. open() of the result verifies the server's certificate and name.
/// Throws a std::runtime_error for a file that cannot be used.
[[nodiscard]] std::unique_ptr<channel> start_tls(std::unique_ptr<channel> below, const server_url&,
                                                 const connect_settings&);

}  // namespace wirebird::client
