#include "control/server/placement/cgroups.hh"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>

namespace wirebird::agent {

namespace {

std::vector<std::string> split(const std::string& text, char at) {
  std::vector<std::string> parts;
  std::istringstream rest(text);
  for (std::string part; std::getline(rest, part, at);) parts.push_back(part);
  return parts;
}

/// Parses lines `number:controllers:path`; in version 2 `controllers` is empty.
std::optional<std::string> own_path(const std::string& root, std::string_view controller, bool v2) {
  std::ifstream file(root + "/proc/self/cgroup");
  for (std::string line; std::getline(file, line);) {
    const std::size_t first = line.find(':');
    const std::size_t second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    if (v2 ? controllers.empty() : std::ranges::contains(split(controllers, ','), controller))
      return line.substr(second + 1);
  }
  return std::nullopt;
}

struct mount {
  std::string group;  ///< the path that is mounted there
  std::string folder;
};

/// Reads /proc/self/mountinfo, proc(5).
std::optional<mount> mount_of(const std::string& root, std::string_view controller, bool v2) {
  std::ifstream file(root + "/proc/self/mountinfo");
  for (std::string line; std::getline(file, line);) {
    const std::vector<std::string> words = split(line, ' ');
    const auto dash = std::ranges::find(words, "-");
    if (words.size() < 5 || words.end() - dash < 4) continue;
    if (v2 ? dash[1] == "cgroup2"
           : dash[1] == "cgroup" && std::ranges::contains(split(dash[3], ','), controller))
      return mount{words[3], words[4]};
  }
  return std::nullopt;
}

/// returns: the path of `own` relative to `top`, which a mount shows; an empty text if both are
/// equal or `own` lies outside `top`.
std::string path_below(const std::string& top, const std::string& own) {
  const std::string above = top == "/" ? "" : top;
  if (!own.starts_with(above)) return "";
  const std::string rest = own.substr(above.size());
  return rest.starts_with('/') && rest.find("/..") == std::string::npos ? rest : "";
}

void add_hierarchy(std::vector<cgroup>& to, const std::string& root, std::string_view controller,
                   bool v2) {
  const auto own = own_path(root, controller, v2);
  const auto seen = mount_of(root, controller, v2);
  if (!own || !seen) return;
  std::string path = path_below(seen->group, *own);
  for (;; path.erase(path.rfind('/'))) {
    while (path.ends_with('/')) path.pop_back();
    const std::string folder = root + seen->folder + path;
    std::error_code unreadable;  // treated as missing
    if (std::filesystem::exists(folder, unreadable))
      to.push_back({folder, path.empty() ? "/" : path, v2});
    if (path.empty()) return;
  }
}

/// returns: the number of processors, or nothing if the group has no quota.
std::optional<double> quota_of(const cgroup& group) {
  double quota = 0;
  double period = 0;
  if (group.is_v2) {
    std::ifstream(group.folder + "/cpu.max") >> quota >> period;  // `max`, which is no number
  } else {
    std::ifstream(group.folder + "/cpu.cfs_quota_us") >> quota;  // -1: no quota
    std::ifstream(group.folder + "/cpu.cfs_period_us") >> period;
  }
  return quota > 0 && period > 0 ? std::optional(quota / period) : std::nullopt;
}

}  // namespace

std::vector<cgroup> own_cgroups(std::string_view controller, const std::string& root) {
  std::vector<cgroup> all;
  for (const bool v2 : {false, true}) add_hierarchy(all, root, controller, v2);
  return all;
}

std::optional<double> cpu_quota(const std::string& root) {
  std::optional<double> least;
  for (const cgroup& group : own_cgroups("cpu", root)) {
    const auto quota = quota_of(group);
    if (quota) least = std::min(least.value_or(*quota), *quota);
  }
  return least;
}

}  // namespace wirebird::agent
