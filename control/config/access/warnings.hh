#pragma once

#include "control/config/options.hh"

#include <string>
#include <vector>

namespace wirebird::config {

/// Warnings for the log: each listener that is less protected than the client port, and each
/// set-up that works with nats-server but needs an option here. They name no secret and no user.
[[nodiscard]] std::vector<std::string> access_warnings(const options&);

/// Warnings that only `-t` prints, about set-ups that may well be intended: a port that is open to
/// the network without a login, and a client port that refuses clients without a PROXY header.
[[nodiscard]] std::vector<std::string> deployment_warnings(const options&);

}  // namespace wirebird::config
