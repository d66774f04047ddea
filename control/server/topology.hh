#pragma once

#include "control/config/options.hh"
#include "control/server/placement/machine.hh"
#include "control/server/placement/placement.hh"

namespace wirebird::agent {

/// The CPUs that the process has inherited, and the isolated ones that `cores` names. Others are
/// not added, because they may belong to another program. At start.
[[nodiscard]] machine machine_for(const config::options&);

/// returns: a warning if a hardware NIC leaves isolated CPUs unused; else empty. At start.
[[nodiscard]] std::string isolation_warning(const config::options&);

/// Plans the CPUs for the workers of a server with these options.
[[nodiscard]] placement plan_for(const config::options&, const machine&);

/// returns: why `idle` should default to `sleep` under the CPU quota of this process, or an empty
/// text. Call it before the process narrows its affinity.
[[nodiscard]] std::string reason_to_sleep(const config::options&);

/// Prints that plan and its reasons. returns: the exit code.
[[nodiscard]] int show_topology(const config::options&);

}  // namespace wirebird::agent
