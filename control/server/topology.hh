#pragma once

#include "control/config/options.hh"
#include "control/server/placement/machine.hh"
#include "control/server/placement/placement.hh"

namespace wirebird::agent {

/// Plans the CPUs for the workers of a server with these options.
[[nodiscard]] placement plan_for(const config::options&, const machine&);

/// Prints that plan and its reasons. returns: the exit code.
[[nodiscard]] int show_topology(const config::options&);

}  // namespace wirebird::agent
