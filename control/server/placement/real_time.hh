#pragma once

#include "control/config/options.hh"
#include "control/server/placement/placement.hh"

#include <cstddef>
#include <string>

/// Keeps a server that was started with SCHED_FIFO or SCHED_RR from starving itself. A real-time
/// worker that polls never gives up its CPU, so the main thread, the helper threads and the child
/// processes need a CPU without a worker. Main thread, before the workers run.
namespace wirebird::agent {

/// Whether the workers may poll on all CPUs of the process, of which there are `cpus`.
[[nodiscard]] bool may_poll_on_all_cpus(const placement&, std::size_t cpus, config::idle_strategy);

/// Gives all threads of a real-time process the ordinary policy, which later threads and children
/// inherit. Lowering only the workers would let the other threads starve them instead.
/// returns: a warning that ends with `cause`; empty if the process has no real-time policy.
[[nodiscard]] std::string give_up_real_time(const std::string& cause);

}  // namespace wirebird::agent
