#pragma once

#include "control/config/options.hh"
#include "control/jwt/callout.hh"
#include "dataplane/base/siphash.hh"
#include "protocol/server_info.hh"

#include <cstdint>
#include <string>

namespace wirebird::agent {

/// The INFO of a server whose id is the public half of its signing key; fill in host and port with
/// the next function.
[[nodiscard]] protocol::server_info new_identity(const config::options&, const jwt::server_keys&);

/// Applies the options that a reload may change, except for addresses and TLS.
void update_identity(const config::options&, protocol::server_info& identity);

/// Writes into `identity` the address for clients: client_advertise, and the listener's host and
/// port for what that leaves out. returns: one sentence on why it is invalid, or an empty text.
[[nodiscard]] std::string advertise(const config::options&, std::uint16_t port,
                                    protocol::server_info& identity);
/// Replaces host and port by those that `wanted`, `host[:port]` or empty, has. returns: Go's words
/// for its fault, or an empty text.
[[nodiscard]] std::string use_advertised(const std::string& wanted, std::string& host,
                                         std::uint16_t& port);

/// 128 bits from the kernel's random source.
[[nodiscard]] siphash_key new_secret();

}  // namespace wirebird::agent
