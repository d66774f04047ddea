#pragma once

#include "control/config/options.hh"
#include "control/server/placement/placement.hh"

#include <cstddef>
#include <string>

/// Keeps a server that was started with SCHED_FIFO or SCHED_RR from starving itself. A real-time
/// worker that polls never gives up its CPU, so the main thread, the helper threads and the child
/// processes need a CPU without a worker. Main thread, before the workers run.
namespace wirebird::agent {

/// Whether the workers may run on all CPUs of the process, of which there are `cpus`.
[[nodiscard]] bool has_workers_on_all_cpus(const placement&, std::size_t cpus);

/// Changes the policy of all threads of a real-time process, which later threads and children
/// inherit. Changing only the workers would let the other threads starve them instead. Workers that
/// always spin lose the priority. Adaptive ones keep it under SCHED_RR, because they sleep between
/// messages, and the priority then lets them wake before other programs. They lose it too if the
/// process may not change to SCHED_RR.
/// returns: a warning that ends with `cause`; empty if the process has no real-time policy, or if
/// its workers never poll.
[[nodiscard]] std::string avoid_starvation(config::idle_strategy, const std::string& cause);

}  // namespace wirebird::agent
