#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::agent {

/// A control group that contains this process, cgroups(7).
struct cgroup {
  std::string folder;  ///< folder of its files
  std::string name;    ///< its path in the hierarchy, as far as it is visible
  bool is_v2 = false;  ///< false: its files have the names of version 1
};

/// The groups that limit this process by `controller` (`cpu`, `memory`), in both versions, from our
/// own group up to the root. In a container, groups above it are not visible. `root`: where /proc
/// and /sys lie, for tests.
[[nodiscard]] std::vector<cgroup> own_cgroups(std::string_view controller,
                                              const std::string& root = "");

/// Number of processors that this process may use together with the others of its groups, e.g. 1.5.
/// returns: nothing without a quota.
[[nodiscard]] std::optional<double> cpu_quota(const std::string& root = "");

}  // namespace wirebird::agent
