#include "control/server/process/other_programs.hh"

#include <algorithm>
#include <cstddef>

#include <unistd.h>

namespace wirebird::agent {

bool find_program(std::string_view name, program_path& path) noexcept {
  const ssize_t size = readlink("/proc/self/exe", path.data(), path.size());
  const std::string_view own(path.data(), size > 0 ? static_cast<std::size_t>(size) : 0);
  const std::size_t folder_size = own.rfind('/') + 1;
  if (folder_size > 0 && folder_size + name.size() < path.size()) {
    *std::ranges::copy(name, path.data() + folder_size).out = '\0';
    if (access(path.data(), X_OK) == 0) return true;
  }
  path[0] = '\0';
  return false;
}

std::string find_program(std::string_view name) {
  program_path path{};
  return find_program(name, path) ? path.data() : "";
}

}  // namespace wirebird::agent
