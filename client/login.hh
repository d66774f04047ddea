#pragma once

#include "client/settings.hh"
#include "protocol/server_info.hh"

#include <string>

namespace wirebird::client {

/// returns: the whole CONNECT line. A login in the URL replaces user, password and token.
/// Files are read on each call, so a reconnect uses renewed credentials. Throws if one is invalid.
[[nodiscard]] std::string connect_line(const connect_settings&, const server_url&,
                                       const protocol::server_info&, bool is_secure);

}  // namespace wirebird::client
