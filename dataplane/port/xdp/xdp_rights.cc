#include "dataplane/port/xdp/xdp_rights.hh"

#include <array>

#include <linux/capability.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace wirebird::port {

namespace {

bool has_capability(unsigned number) {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  if (syscall(SYS_capget, &header, sets.data()) != 0) return false;
  return (sets[number / 32].effective >> (number % 32) & 1) != 0;
}

}  // namespace

std::string missing_xdp_capabilities() {
  std::string missing;
  const auto want = [&](bool there, const char* name) {
    if (!there) missing += (missing.empty() ? "" : ", ") + std::string(name);
  };
  want(has_capability(CAP_NET_ADMIN), "CAP_NET_ADMIN");
  want(has_capability(CAP_NET_RAW), "CAP_NET_RAW");
  want(has_capability(CAP_BPF) || has_capability(CAP_SYS_ADMIN), "CAP_BPF");
  if (missing.empty()) return {};
  return "no right to use AF_XDP: it takes " + missing +
         "; run as root, or grant the capabilities (systemd: AmbientCapabilities=CAP_NET_ADMIN "
         "CAP_NET_RAW CAP_BPF CAP_IPC_LOCK)";
}

void allow_locked_memory() noexcept {
  rlimit limit{};
  if (has_capability(CAP_IPC_LOCK) || getrlimit(RLIMIT_MEMLOCK, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_MEMLOCK, &limit);
}

std::string locked_memory_remedy(std::size_t bytes) {
  rlimit limit{};
  if (has_capability(CAP_IPC_LOCK) || getrlimit(RLIMIT_MEMLOCK, &limit) != 0 ||
      limit.rlim_cur == RLIM_INFINITY)
    return {};
  return "AF_XDP locks up to " + std::to_string((bytes >> 20U) + 1) +
         " MiB of frames, and the limit for all processes of this user is " +
         std::to_string(limit.rlim_cur >> 10U) +
         " KiB: grant CAP_IPC_LOCK, or raise the limit (ulimit -l; systemd: LimitMEMLOCK=infinity)";
}

std::string verifier_remedy() {
  if (has_capability(CAP_PERFMON) || has_capability(CAP_SYS_ADMIN)) return {};
  return "this kernel may allow it only with CAP_PERFMON: grant that as well";
}

}  // namespace wirebird::port
