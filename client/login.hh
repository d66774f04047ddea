#pragma once

#include "client/settings.hh"

#include <string>
#include <string_view>

namespace wirebird::client {

/// returns: the whole CONNECT line. A login in the URL replaces user, password and token.
/// Files are read on each call, so a reconnect uses renewed credentials. Throws if one is invalid.
[[nodiscard]] std::string connect_line(const connect_settings&, const server_url&,
                                       std::string_view nonce, bool is_secure);

}  // namespace wirebird::client
