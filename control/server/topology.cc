#include "control/server/topology.hh"

#include "control/server/placement/cgroups.hh"

#include <cstdio>

namespace wirebird::agent {

placement plan_for(const config::options& options, const machine& here) {
  if (!options.pin_workers) return plan_shared(here, options.workers, cpu_quota());
  return plan(here, {options.workers, options.cores, node_of_nic(options.nic)});
}

int show_topology(const config::options& options) {
  const machine here = read_machine();
  const placement placed = plan_for(options, here);
  std::fputs(describe(here, placed).c_str(), stdout);
  return placed.error.empty() ? 0 : 1;
}

}  // namespace wirebird::agent
