#pragma once

#include "client/channel/channel.hh"
#include "client/settings.hh"

#include <memory>

namespace wirebird::client {

/// Puts TLS on an open channel. open() of the result verifies the server's certificate and name.
/// Throws a std::runtime_error for a file that cannot be used.
[[nodiscard]] std::unique_ptr<channel> start_tls(std::unique_ptr<channel> below, const server_url&,
                                                 const connect_settings&);

}  // namespace wirebird::client
