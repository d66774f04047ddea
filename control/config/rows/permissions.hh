#pragma once

#include "control/config/rows/reading.hh"
#include "dataplane/auth/rules.hh"

#include <string>

namespace wirebird::config {

/// Reads a block of permissions: subjects that a user may publish and subscribe to.
[[nodiscard]] auth::permissions read_permissions(reading&, const value&);

[[nodiscard]] std::string upper(std::string text);

}  // namespace wirebird::config
