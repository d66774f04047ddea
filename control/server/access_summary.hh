#pragma once

#include "control/config/options.hh"

#include <string>
#include <string_view>
#include <vector>

namespace wirebird::agent {

/// One line for the log: which clients may connect to which listener, and with which credentials.
/// It names no secret and no user. `clients`: where clients connect, `host:port`.
[[nodiscard]] std::string access_summary(const config::options&, std::string_view clients);

/// Warnings about the configured passwords, a line each.
[[nodiscard]] std::vector<std::string> password_warnings(const config::options&);

}  // namespace wirebird::agent
