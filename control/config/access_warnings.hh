#pragma once

#include "control/config/options.hh"

#include <string>
#include <vector>

namespace wirebird::config {

/// Warnings for the log: each listener that is less protected than the client port, and each
/// set-up that works with nats-server but needs an option here. They name no secret and no user.
[[nodiscard]] std::vector<std::string> access_warnings(const options&);

}  // namespace wirebird::config
