#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace wirebird::agent {

/// Memory that this process may still take, and what limits it.
struct free_memory {
  std::uint64_t bytes = 0;
  std::string bound_by;  ///< `free memory`, or `memory.max of the cgroup /a/b`; for the log
};

/// The smallest of: the machine's free memory (`MemAvailable`); what each memory cgroup from ours
/// up to the root leaves (v1 and v2); half of what RLIMIT_AS and RLIMIT_DATA leave, since they also
/// count address space that is never touched. File cache that the kernel can drop counts as free,
/// except without /proc/meminfo: sysinfo(2) does not show it. Main thread, at start. `root`: where
/// /proc and /sys lie, for tests.
[[nodiscard]] free_memory read_free_memory(const std::string& root = "");

/// The lowest memory limit of the cgroups from ours up to the root. Version 1 shows the lack of a
/// limit as a huge number.
[[nodiscard]] std::optional<std::uint64_t> cgroup_memory_limit();

}  // namespace wirebird::agent
