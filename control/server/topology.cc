#include "control/server/topology.hh"

#include "control/server/placement/cgroups.hh"

#include <algorithm>
#include <cstdio>

namespace wirebird::agent {

machine machine_for(const config::options& options) {
  if (options.cores.empty()) return read_machine();
  return with_named(read_machine(), read_isolated(), options.cores);
}

std::string isolation_warning(const config::options& options) {
  if (!options.pin_workers || !options.cores.empty() ||
      std::ranges::none_of(options.nics, &config::nic_options::is_hardware))
    return "";
  std::vector<nic_location> nics;
  nics.reserve(options.nics.size());
  for (const config::nic_options& each : options.nics)
    nics.push_back({each.nic, each.node ? each.node : node_of_nic(each.nic)});
  return unused_isolation(read_isolated(), options.workers, nics);
}

placement plan_for(const config::options& options, const machine& here) {
  std::vector<nic_location> nics;
  for (const config::nic_options& each : options.nics) {
    const std::string name = each.nic.substr(0, each.nic.find(','));
    if (each.node && std::ranges::count(here, *each.node, &hardware_thread::node) == 0) {
      placement none;
      none.error =
          "--nic " + name + ": this process has no CPU on NUMA node " + std::to_string(*each.node);
      return none;
    }
    nics.push_back({name, each.node ? each.node : node_of_nic(each.nic)});
  }
  if (!options.pin_workers) {
    const placement shared = plan_shared(here, options.workers, cpu_quota());
    return nics.size() > 1 ? divide_evenly(shared, nics) : shared;
  }
  placement_request wanted{options.workers, options.cores, std::nullopt};
  if (nics.size() > 1) return plan(here, wanted, nics);
  if (!nics.empty()) wanted.nic_node = nics.front().node;
  return plan(here, wanted);
}

std::string reason_to_sleep(const config::options& options) {
  const std::optional<double> quota = cpu_quota();
  if (!quota || std::ranges::any_of(options.nics, &config::nic_options::is_hardware)) return "";
  const machine here = machine_for(options);
  return tight_quota_notice(plan_for(options, here).workers.size(), here.size(), *quota);
}

int show_topology(const config::options& options) {
  const machine here = machine_for(options);
  const placement placed = plan_for(options, here);
  std::fputs(describe(here, placed).c_str(), stdout);
  if (const std::string warning = isolation_warning(options); !warning.empty())
    std::printf("Warning: %s\n", warning.c_str());
  return placed.error.empty() ? 0 : 1;
}

}  // namespace wirebird::agent
