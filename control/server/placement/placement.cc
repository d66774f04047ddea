#include "control/server/placement/placement.hh"

#include "control/os/affinity.hh"
#include "control/os/cores_by_nic.hh"
#include "dataplane/worker/limits.hh"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <functional>
#include <numeric>
#include <set>
#include <utility>

#include <sched.h>

namespace wirebird::agent {

namespace {

using std::to_string;

std::string count_of(std::size_t count, const std::string& what) {
  return to_string(count) + " " + what + (count == 1 ? "" : "s");
}

/// Text such as `1.5` or `2`.
std::string shown(double number) {
  std::string text = to_string(number);  // with six digits
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text;
}

/// The first hardware thread of each core, in the machine's order.
machine first_threads(const machine& all) {
  machine cores;
  for (const hardware_thread& one : all)
    if (cores.empty() || cores.back().core != one.core || cores.back().node != one.node)
      cores.push_back(one);
  return cores;
}

placement failed(std::string sentence) {
  placement none;
  none.error = std::move(sentence);
  return none;
}

placement as_listed(const machine& all, const std::vector<unsigned>& cores) {
  placement made;
  for (const unsigned number : cores) {
    const auto found =
        std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.number == number; });
    if (found == all.end())
      return failed("--cores: this process may not run on CPU " + to_string(number));
    if (std::find(made.workers.begin(), made.workers.end(), *found) != made.workers.end())
      return failed("--cores: CPU " + to_string(number) + " is listed twice");
    made.workers.push_back(*found);
  }
  made.why.push_back("as --cores lists them");
  return made;
}

/// The cores for workers in their order, without the one that stays free.
machine usable_cores(const machine& all, std::vector<std::string>& why) {
  machine cores = first_threads(all);
  if (cores.size() < all.size())
    why.push_back("a core gets one worker, whatever its number of hardware threads");
  if (cores.size() > 1) {
    const hardware_thread left = cores.front();
    cores.erase(cores.begin());
    why.push_back("core of CPU " + to_string(left.number) +
                  " is left to the kernel, the main thread and helpers");
  } else {
    why.push_back("only one core: it is shared with the kernel and the main thread");
  }
  return cores;
}

/// The same with the cores of the NIC's node in front.
machine candidates(const machine& all, const std::optional<unsigned>& nic_node,
                   std::vector<std::string>& why) {
  machine cores = usable_cores(all, why);
  if (!nic_node) {
    why.push_back("no NIC with a NUMA node: cores in the machine's order");
    return cores;
  }
  const auto others = std::stable_partition(cores.begin(), cores.end(),
                                            [&](const auto& one) { return one.node == *nic_node; });
  const auto near = static_cast<std::size_t>(others - cores.begin());
  why.push_back("the NIC is on node " + to_string(*nic_node) + ": its " + count_of(near, "core") +
                (near == 1 ? " comes first" : " come first"));
  return cores;
}

template <typename Same>
std::vector<unsigned> without_workers(const machine& all, const machine& workers, Same is_same) {
  std::vector<unsigned> rest;
  for (const hardware_thread& one : all)
    if (std::none_of(workers.begin(), workers.end(),
                     [&](const hardware_thread& worker) { return is_same(one, worker); }))
      rest.push_back(one.number);
  return rest;
}

/// A helper on the second hardware thread of a core would slow down its worker.
std::vector<unsigned> left_over(const machine& all, const machine& workers) {
  auto rest = without_workers(all, workers, [](const auto& one, const auto& worker) {
    return one.core == worker.core && one.node == worker.node;
  });
  return rest.empty() ? without_workers(all, workers, std::equal_to()) : rest;
}

placement as_planned(const machine& all, const placement_request& wanted) {
  placement made;
  const machine cores = candidates(all, wanted.nic_node, made.why);
  std::size_t count = wanted.workers.value_or(0);
  if (!wanted.workers) {
    // Traffic of a NIC goes to another node only if the operator says so.
    const auto near = std::count_if(cores.begin(), cores.end(), [&](const auto& one) {
      return !wanted.nic_node || one.node == *wanted.nic_node;
    });
    count = near > 0 ? static_cast<std::size_t>(near) : cores.size();
    count = std::min<std::size_t>(count, worker::workers_max);
    made.why.push_back(count_of(count, "worker") + ", one for each core" +
                       (wanted.nic_node && near > 0 ? " of the NIC's node" : ""));
  }
  made.pinned = count <= cores.size();
  if (!made.pinned)
    made.why.push_back(count_of(count, "worker") + " on " + count_of(cores.size(), "core") +
                       ": not pinned, the scheduler decides");
  for (std::size_t i = 0; i < count; ++i) made.workers.push_back(cores[i % cores.size()]);
  return made;
}

/// Gives the next `count` workers to the NIC.
void assign_workers(placement& made, const nic_location& nic, std::size_t count) {
  const unsigned first = std::reduce(made.workers_by_nic.begin(), made.workers_by_nic.end());
  made.workers_by_nic.push_back(static_cast<unsigned>(count));
  made.why.push_back(nic.name + (nic.node ? " on node " + to_string(*nic.node) : "") + " has " +
                     range_of_workers(first, count));
}

/// In the kernel's notation, such as `2,4-7`.
std::string cpu_list_of(const machine& threads) {
  std::set<unsigned> cpus;
  for (const hardware_thread& one : threads) cpus.insert(one.number);
  std::string list;
  for (const unsigned cpu : cpus) {
    if (!cpus.contains(cpu - 1))
      list.append(list.empty() ? "" : ",").append(to_string(cpu));
    else if (!cpus.contains(cpu + 1))
      list.append("-").append(to_string(cpu));
  }
  return list;
}

}  // namespace

std::string range_of_workers(std::size_t first, std::size_t count) {
  if (count == 1) return "worker " + to_string(first);
  return "workers " + to_string(first) + " to " + to_string(first + count - 1);
}

placement divide_evenly(placement made, const std::vector<nic_location>& nics) {
  const std::size_t count = std::max(made.workers.size(), nics.size());
  made.pinned = false;
  made.workers.resize(count);
  for (std::size_t i = 0; i < nics.size(); ++i)
    assign_workers(made, nics[i], (count + nics.size() - 1 - i) / nics.size());
  return made;
}

placement plan(const machine& all, const placement_request& wanted,
               const std::vector<nic_location>& nics) {
  if (all.empty()) return plan(all, wanted);
  placement made = wanted.cores.empty() ? placement{} : as_listed(all, wanted.cores);
  if (!made.error.empty()) return made;
  const machine cores =
      wanted.cores.empty() ? usable_cores(all, made.why) : std::exchange(made.workers, {});
  const std::size_t least = std::max<std::size_t>(wanted.workers.value_or(0), nics.size());
  if (least > cores.size() || least > worker::workers_max) {
    made.why.push_back(count_of(least, "worker") + " on " + count_of(cores.size(), "core") +
                       ": not pinned, the scheduler decides");
    made.workers.resize(least);
    return divide_evenly(std::move(made), nics);
  }
  const std::vector<machine> taken = cores_by_nic(
      cores, nics, wanted.workers ? least : worker::workers_max, wanted.workers.has_value());
  for (std::size_t i = 0; i < nics.size(); ++i) {
    made.workers.insert(made.workers.end(), taken[i].begin(), taken[i].end());
    assign_workers(made, nics[i], taken[i].size());
  }
  made.others = left_over(all, made.workers);
  return made;
}

placement plan(const machine& all, const placement_request& wanted) {
  if (all.empty()) return failed("cannot read the topology of this machine");
  placement made = wanted.cores.empty() ? as_planned(all, wanted) : as_listed(all, wanted.cores);
  if (made.error.empty() && made.pinned) made.others = left_over(all, made.workers);
  return made;
}

placement plan_shared(const machine& all, std::optional<unsigned> workers,
                      std::optional<double> processors) {
  placement made;
  made.pinned = false;
  made.workers.resize(workers.value_or(0));
  if (workers) return made;
  const std::size_t cores = std::max<std::size_t>(first_threads(all).size(), 2);
  std::size_t count = std::min(cores - 1, worker::workers_max);
  made.why.push_back(count_of(count, "worker") + ": one for each core but one, on any of them");
  if (processors && *processors < static_cast<double>(count)) {
    count = std::max<std::size_t>(static_cast<std::size_t>(*processors), 1);
    made.why.push_back("processor time is limited to that of " + shown(*processors) +
                       " CPUs: " + count_of(count, "worker"));
  }
  made.workers.resize(count);
  return made;
}

std::string tight_quota_notice(std::size_t workers, std::size_t cpus, double processors) {
  const bool is_tight = processors <= 1 || processors < static_cast<double>(workers);
  if (!is_tight || processors >= static_cast<double>(cpus)) return "";
  return "The CPU quota is " + shown(processors) + " of " + count_of(cpus, "CPU") + " for " +
         count_of(workers, "worker") +
         ", so idle defaults to sleep: polling would use up the quota";
}

std::string describe(const machine& all, const placement& made) {
  if (!made.error.empty()) return made.error + "\n";
  std::string text = "Machine: ";
  std::vector<unsigned> nodes;
  for (const hardware_thread& one : all)
    if (nodes.empty() || nodes.back() != one.node) nodes.push_back(one.node);
  text += count_of(nodes.size(), "NUMA node") + ", " + count_of(first_threads(all).size(), "core") +
          ", " + count_of(all.size(), "CPU") + "\n";
  for (std::size_t i = 0; i < made.workers.size(); ++i) {
    const hardware_thread& one = made.workers[i];
    text += "Worker " + to_string(i) + ": ";
    text += made.pinned ? "CPU " + to_string(one.number) + ", core " + to_string(one.core) +
                              ", node " + to_string(one.node) + "\n"
                        : "not pinned\n";
  }
  if (!made.others.empty()) {
    text += "Others:";
    for (const unsigned number : made.others) text += " CPU " + to_string(number) + ",";
    text.back() = '\n';
  }
  for (const std::string& reason : made.why) text += "  - " + reason + "\n";
  return text;
}

std::string in_short(const placement& made, config::idle_strategy idle) {
  std::string text = count_of(made.workers.size(), "worker");
  for (std::size_t i = 0; made.pinned && i < made.workers.size(); ++i)
    text += (i == 0 ? " on CPU " : ", ") + to_string(made.workers[i].number);
  if (!made.pinned) text += " on any CPU";
  const std::string each = made.workers.size() == 1 ? "it" : "each";
  if (idle == config::idle_strategy::sleep)
    return text + "; " + each + " sleeps between messages (--idle sleep)";
  return text + (idle == config::idle_strategy::spin
                     ? "; " + each + " takes a whole CPU all the time (--idle spin)"
                     : "; " + each + " sleeps while no message is likely (--idle adaptive)");
}

std::string unused_isolation(const machine& isolated, std::optional<unsigned> workers,
                             const std::vector<nic_location>& nics) {
  if (isolated.empty()) return "";
  machine cores;
  const std::size_t count = workers.value_or(worker::workers_max);
  for (const machine& taken :
       cores_by_nic(first_threads(isolated), nics, count, workers.has_value()))
    cores.insert(cores.end(), taken.begin(), taken.end());
  return "The isolated CPUs " + cpu_list_of(isolated) +
         " stay unused until cores names them: set dataplane { cores: \"" + cpu_list_of(cores) +
         "\" }";
}

std::string leave_to_workers(const placement& placed) {
  if (placed.others.empty()) return "";
  cpu_set_t own;
  if (stay_on(placed.others) != 0 || sched_getaffinity(0, sizeof own, &own) != 0)
    return std::string("cannot keep off the workers' CPUs: ") + std::strerror(errno);
  // DPDK and its drivers have started threads of their own.
  std::error_code failure;
  for (std::filesystem::directory_iterator each("/proc/self/task", failure), end;
       !failure && each != end; each.increment(failure))
    sched_setaffinity(std::stoi(each->path().filename().string()), sizeof own, &own);
  return "";
}

}  // namespace wirebird::agent
