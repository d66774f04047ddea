#include "control/process/shortage.hh"

#include <algorithm>
#include <fstream>

#include <sys/resource.h>

namespace wirebird::control {

namespace {

/// -1000 to 1000; the kernel ends the process with the highest score first.
constexpr int oom_score_adjustment = 500;
/// Descriptors for the link, the memory, listeners, the loop and /proc.
constexpr std::size_t own_files = 48;
constexpr std::size_t least = 8;

}  // namespace

void raise_limits() {
  std::ofstream("/proc/self/oom_score_adj") << oom_score_adjustment;
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

std::size_t connections_each(std::size_t servers, std::size_t most) {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return most;
  const std::size_t free = files.rlim_cur - std::min<std::size_t>(files.rlim_cur, own_files);
  return std::clamp(free / std::max<std::size_t>(servers, 1), least, most);
}

}  // namespace wirebird::control
