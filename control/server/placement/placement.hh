#pragma once

#include "control/config/options.hh"
#include "control/server/placement/machine.hh"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::agent {

/// The operator's options and the node of the port.
struct placement_request {
  std::optional<unsigned> workers;   ///< absent: one for each core that a worker can own
  std::vector<unsigned> cores;       ///< numbers of hardware threads; not empty: they decide alone
  std::optional<unsigned> nic_node;  ///< NUMA node of the port
};

/// Where workers run.
struct placement {
  /// One entry per worker, in order. `number` is valid only if `pinned`.
  std::vector<hardware_thread> workers;
  bool pinned = true;  ///< false: more workers than cores, so the scheduler places them
  /// CPUs for all other threads and for wirebird-control: those of cores without a worker, or else
  /// those without a worker of their own. Empty: all CPUs.
  std::vector<unsigned> others;
  /// With several NICs: how many workers each has. Those of one NIC have consecutive numbers.
  std::vector<unsigned> workers_by_nic;
  std::vector<std::string> why;
  std::string error;  ///< not empty: no other field is valid
};

/// Plans where workers run; a pure function. Each worker gets a physical core of its own, never two
/// hardware threads of one core; cores of the NIC's node come first. The first core stays free for
/// the kernel, the main thread and helpers while there are others. More workers than cores are not
/// pinned: a pinned one that shares its core would wait while another core idles.
[[nodiscard]] placement plan(const machine&, const placement_request&);

struct nic_location {
  std::string name;
  std::optional<unsigned> node;  ///< absent: unknown
};

/// The same for several NICs, in place of `nic_node`. The NICs take turns to choose a core of their
/// node. A core of another node is used only if a NIC has no other, or if the operator asks for
/// more workers.
[[nodiscard]] placement plan(const machine&, const placement_request&,
                             const std::vector<nic_location>&);

/// Divides workers that run on any core evenly between the NICs. Each gets at least one.
[[nodiscard]] placement divide_evenly(placement, const std::vector<nic_location>&);

/// The plan for workers without cores of their own, which leaves room for other programs and a
/// second broker. `workers`: the operator's number; absent: one less than there are cores, since
/// the kernel, the main thread and local clients share one; at most `processors`, the result of
/// cpu_quota(); one if the machine cannot be read.
[[nodiscard]] placement plan_shared(const machine&, std::optional<unsigned> workers,
                                    std::optional<double> processors);

/// Polling uses up a small CPU quota, and the kernel then stops the server for the rest of the
/// period. `cpus`: the number of CPUs in the affinity; a quota that covers them all is never used
/// up. `processors`: the result of cpu_quota().
/// returns: the line for the log if `idle` should default to `sleep`; else an empty text.
[[nodiscard]] std::string tight_quota_notice(std::size_t workers, std::size_t cpus,
                                             double processors);

/// The warning for a server with hardware NICs and without `cores`, which says how to use the CPUs
/// of read_isolated(); empty if there are none. `workers`: the operator's number.
[[nodiscard]] std::string unused_isolation(const machine& isolated, std::optional<unsigned> workers,
                                           const std::vector<nic_location>&);

/// Keeps all threads of the process off the workers' CPUs. wirebird-control and the helpers start
/// later and inherit that. requires: no worker runs. returns: why not, or an empty text.
[[nodiscard]] std::string leave_to_workers(const placement&);

/// `worker 2` or `workers 2 to 5`.
[[nodiscard]] std::string range_of_workers(std::size_t first, std::size_t count);

/// The output of `--topology`: the machine, the plan, and its reasons.
[[nodiscard]] std::string describe(const machine&, const placement&);

/// The plan and its cost, as one line for the log.
[[nodiscard]] std::string in_short(const placement&, config::idle_strategy);

}  // namespace wirebird::agent
