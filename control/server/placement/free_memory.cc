#include "control/server/placement/free_memory.hh"

#include "control/server/placement/cgroups.hh"

#include <algorithm>
#include <array>
#include <fstream>
#include <limits>
#include <map>
#include <optional>
#include <sstream>
#include <string_view>
#include <utility>
#include <vector>

#include <sys/sysinfo.h>

namespace wirebird::agent {

namespace {

/// returns: nothing if the file does not begin with a number, such as `max`.
std::optional<std::uint64_t> number_in(const std::string& path) {
  std::uint64_t value = 0;
  if (std::ifstream(path) >> value) return value;
  return std::nullopt;
}

/// A file with lines of a name and a number, such as /proc/meminfo and memory.stat.
std::map<std::string, std::uint64_t> table_in(const std::string& path) {
  std::map<std::string, std::uint64_t> all;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    std::istringstream words(line);
    std::string name;
    std::uint64_t value = 0;
    if (words >> name >> value) all[name] = value;
  }
  return all;
}

/// The names of the same files in both versions of cgroups.
struct dialect {
  std::array<const char*, 2> limits;
  const char* usage;
  std::array<const char*, 2> file_cache;  ///< lines of memory.stat that include all groups below
};
constexpr dialect v1{{"memory.limit_in_bytes", ""},
                     "memory.usage_in_bytes",
                     {"total_inactive_file", "total_active_file"}};
constexpr dialect v2{
    {"memory.max", "memory.high"}, "memory.current", {"inactive_file", "active_file"}};

void lower(free_memory& to, std::uint64_t bytes, const std::string& bound_by) {
  if (bytes < to.bytes) to = {bytes, bound_by};
}

/// returns: the limits of one group, by name.
std::vector<std::pair<std::string, std::uint64_t>> limits_of_group(const cgroup& group) {
  std::vector<std::pair<std::string, std::uint64_t>> all;
  for (const char* const name : (group.is_v2 ? v2 : v1).limits)
    if (const auto bytes = *name == '\0' ? std::nullopt : number_in(group.folder + "/" + name))
      all.emplace_back(name, *bytes);
  // In a container, groups above it are not visible; v1 gives their effective limit.
  const auto stat = table_in(group.folder + "/memory.stat");
  if (const auto above = stat.find("hierarchical_memory_limit"); above != stat.end())
    all.emplace_back(*above);
  return all;
}

/// Memory that one group may still take.
void look_at(const cgroup& group, free_memory& found) {
  const dialect& in = group.is_v2 ? v2 : v1;
  auto stat = table_in(group.folder + "/memory.stat");
  std::uint64_t used = number_in(group.folder + "/" + in.usage).value_or(0);
  for (const char* const cache : in.file_cache) used -= std::min(used, stat[cache]);
  for (const auto& [name, limit] : limits_of_group(group))
    lower(found, limit - std::min(limit, used), name + " of the cgroup " + group.name);
}

/// sysinfo(2), for systems without /proc. It counts file cache as used.
void look_at_machine(free_memory& found) {
  struct sysinfo machine {};
  if (sysinfo(&machine) != 0) return;
  const std::uint64_t units = std::uint64_t{machine.freeram} + machine.bufferram;
  lower(found, units * machine.mem_unit, "free memory without file cache");
}

/// The soft limit in a line of /proc/self/limits; nothing for `unlimited`.
std::optional<std::uint64_t> soft_limit(const std::string& root, std::string_view name) {
  std::ifstream file(root + "/proc/self/limits");
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with(name)) continue;
    std::uint64_t value = 0;
    if (std::istringstream(line.substr(name.size())) >> value) return value;
  }
  return std::nullopt;
}

}  // namespace

free_memory read_free_memory(const std::string& root) {
  constexpr std::uint64_t kibi = 1024;
  free_memory found{std::numeric_limits<std::uint64_t>::max(), ""};
  const auto machine = table_in(root + "/proc/meminfo");
  if (const auto available = machine.find("MemAvailable:"); available != machine.end())
    lower(found, available->second * kibi, "free memory");
  else
    look_at_machine(found);
  for (const cgroup& each : own_cgroups("memory", root)) look_at(each, found);
  const auto own = table_in(root + "/proc/self/status");
  for (const auto& [limit, usage, name] : {std::array{"Max address space", "VmSize:", "RLIMIT_AS"},
                                           std::array{"Max data size", "VmData:", "RLIMIT_DATA"}}) {
    const auto most = soft_limit(root, limit);
    const auto used = own.find(usage);
    if (!most || used == own.end()) continue;
    lower(found, (*most - std::min(*most, used->second * kibi)) / 2, name);
  }
  if (found.bound_by.empty()) found.bytes = 0;
  return found;
}

std::optional<std::uint64_t> cgroup_memory_limit() {
  std::optional<std::uint64_t> lowest;
  for (const cgroup& each : own_cgroups("memory"))
    for (const auto& [name, limit] : limits_of_group(each))
      lowest = std::min(lowest.value_or(limit), limit);
  return lowest;
}

}  // namespace wirebird::agent
