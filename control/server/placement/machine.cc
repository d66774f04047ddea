#include "control/server/placement/machine.hh"

#include "control/config/cpu_list.hh"

#include <algorithm>
#include <fstream>
#include <tuple>

#include <hwloc.h>
#include <sched.h>

namespace wirebird::agent {

namespace {

void sort_threads(machine& all) {
  std::sort(all.begin(), all.end(), [](const hardware_thread& a, const hardware_thread& b) {
    return std::tie(a.node, a.core, a.number) < std::tie(b.node, b.core, b.number);
  });
}

/// hwloc leaves out what the cpuset forbids.
machine permitted_threads() {
  hwloc_topology_t topology = nullptr;
  if (hwloc_topology_init(&topology) != 0) return {};
  // Otherwise hwloc runs this thread on each CPU in turn, and waits forever for one on which a
  // real-time worker of another server spins.
  hwloc_topology_set_flags(topology, HWLOC_TOPOLOGY_FLAG_DONT_CHANGE_BINDING);
  machine found;
  if (hwloc_topology_load(topology) == 0) found = machine_of(topology);
  hwloc_topology_destroy(topology);
  return found;
}

machine within_affinity(machine found) {
  cpu_set_t allowed;
  CPU_ZERO(&allowed);
  if (sched_getaffinity(0, sizeof allowed, &allowed) != 0) return found;
  std::erase_if(found, [&](const hardware_thread& one) {
    return one.number >= CPU_SETSIZE || !CPU_ISSET(one.number, &allowed);
  });
  return found;
}

}  // namespace

machine machine_of(hwloc_topology* topology) {
  machine found;
  hwloc_obj_t thread = nullptr;
  while ((thread = hwloc_get_next_obj_by_type(topology, HWLOC_OBJ_PU, thread)) != nullptr) {
    hardware_thread one;
    one.number = thread->os_index;
    hwloc_obj_t core = hwloc_get_ancestor_obj_by_type(topology, HWLOC_OBJ_CORE, thread);
    one.core = core != nullptr ? core->logical_index : thread->logical_index;
    if (thread->nodeset != nullptr && !hwloc_bitmap_iszero(thread->nodeset))
      one.node = static_cast<unsigned>(hwloc_bitmap_first(thread->nodeset));
    found.push_back(one);
  }
  sort_threads(found);
  return found;
}

machine read_machine() {
  return within_affinity(permitted_threads());
}

machine read_isolated() {
  std::string list;
  std::ifstream("/sys/devices/system/cpu/isolated") >> list;
  const auto isolated = config::parse_cpu_list(list);
  if (!isolated) return {};
  const machine permitted = permitted_threads();
  return isolated_beside(permitted, within_affinity(permitted), *isolated);
}

machine isolated_beside(const machine& permitted, const machine& inherited,
                        const std::vector<unsigned>& isolated) {
  machine lacking;
  for (const hardware_thread& one : permitted) {
    if (std::ranges::count(inherited, one) > 0) continue;
    if (std::ranges::count(isolated, one.number) == 0) return {};
    lacking.push_back(one);
  }
  return lacking;
}

machine with_named(machine inherited, const machine& isolated, const std::vector<unsigned>& cores) {
  for (const hardware_thread& one : isolated)
    if (std::ranges::count(cores, one.number) > 0) inherited.push_back(one);
  sort_threads(inherited);
  return inherited;
}

std::optional<unsigned> node_of_nic(const std::string& spec, const std::string& sys) {
  const auto colon = spec.find(':');
  if (colon == std::string::npos) return {};
  // The driver's options follow after the device, and the other members of a bond.
  const std::string device = spec.substr(colon + 1, spec.find_first_of(",+") - colon - 1);
  if (device.empty() || device.find('/') != std::string::npos) return {};
  for (const std::string& path : {sys + "/bus/pci/devices/" + device + "/numa_node",
                                  sys + "/bus/pci/devices/0000:" + device + "/numa_node",
                                  sys + "/class/net/" + device + "/device/numa_node"}) {
    int node = -1;  // the kernel's value for an unknown node
    if (std::ifstream(path) >> node && node >= 0) return static_cast<unsigned>(node);
  }
  return {};
}

}  // namespace wirebird::agent
