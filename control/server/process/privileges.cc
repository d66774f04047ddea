#include "control/server/process/privileges.hh"

#include "control/server/process/thread_privileges.hh"

#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <cstring>
#include <span>

#include <cap-ng.h>
#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

std::string failure(const char* what) {
  return std::string("user: cannot ") + what + ": " + std::strerror(errno);
}

/// Reduces this thread's capabilities to these.
void choose(std::span<const unsigned> kept) {
  std::vector<unsigned> had;
  capng_get_caps_process();
  for (const unsigned each : kept)
    if (capng_have_capability(CAPNG_PERMITTED, each) != 0) had.push_back(each);
  capng_clear(CAPNG_SELECT_ALL);
  constexpr auto sets = static_cast<capng_type_t>(CAPNG_EFFECTIVE | CAPNG_PERMITTED);
  for (const unsigned each : had) {
    capng_update(CAPNG_ADD, sets, each);
    capng_update(CAPNG_ADD, CAPNG_BOUNDING_SET, each);
  }
}

}  // namespace

std::vector<unsigned> capabilities_needed(std::string_view nic, bool is_root) {
  std::vector<unsigned> needed;
  // To read and write files of other owners, as root does; to start wirebird-control as another
  // user, and to kill it.
  if (is_root) needed = {CAP_DAC_OVERRIDE, CAP_KILL, CAP_SETGID, CAP_SETUID};
  if (!nic.empty()) needed.push_back(CAP_NET_ADMIN);
  // The device's memory is pinned and counted; old virtio devices use I/O ports; mlx5 asks the
  // kernel for a flow rule whenever a listener opens.
  if (nic.starts_with("pci:") || nic.starts_with("vmbus:"))
    needed.insert(needed.end(), {CAP_IPC_LOCK, CAP_SYS_RAWIO, CAP_NET_RAW});
  return needed;
}

/// Looks up the user's ids, and joins its groups while that is still permitted.
std::string privileges::find(const std::string& user) {
  const passwd* known = getpwnam(user.c_str());
  if (known == nullptr) {
    const char* const end = user.data() + user.size();
    const auto parsed = std::from_chars(user.data(), end, uid_);
    if (parsed.ec != std::errc{} || parsed.ptr != end) return "user: there is no user " + user;
    known = getpwuid(uid_);
    gid_ = uid_;  // a number without a name, as in containers
  }
  if (known != nullptr) {
    uid_ = known->pw_uid;
    gid_ = known->pw_gid;
  }
  if (uid_ == geteuid()) return "";
  if (geteuid() != 0) {
    notice_ = "user: only root can become " + user + "; the server keeps its user";
    return "";
  }
  changes_user_ = true;
  const int grouped = known != nullptr ? initgroups(known->pw_name, gid_) : setgroups(0, nullptr);
  return grouped == 0 ? "" : failure("take the groups of that user");
}

std::string privileges::prepare(const std::string& user, std::string_view nic) {
  if (!user.empty())
    if (std::string why_not = find(user); !why_not.empty()) return why_not;
  if (!nic.starts_with("tap:")) return "";  // other devices need more to open
  std::vector<unsigned> kept = capabilities_needed(nic, true);
  kept.insert(kept.end(), {CAP_CHOWN, CAP_NET_BIND_SERVICE, CAP_SETPCAP});
  choose(kept);
  return capng_apply(CAPNG_SELECT_CAPS) == 0 ? "" : failure("give up capabilities");
}

privileges::as_user::as_user(const privileges& from) noexcept : changed_(from.changes_user_) {
  if (changed_ && (setegid(from.gid_) != 0 || seteuid(from.uid_) != 0)) changed_ = false;
}

privileges::as_user::~as_user() {
  if (changed_ && (seteuid(0) != 0 || setegid(0) != 0)) std::abort();
}

std::string privileges::become_user(std::string_view nic, const std::string& configuration) {
  if (!changes_user_) return "";
  std::vector<unsigned> kept = capabilities_needed(nic, false);
  kept.push_back(CAP_NET_BIND_SERVICE);
  choose(kept);
  if (capng_change_id(static_cast<int>(uid_), static_cast<int>(gid_), CAPNG_NO_FLAG) != 0)
    return failure("become that user");
  // The kernel then permits core dumps and debuggers, as if that user had started us.
  prctl(PR_SET_DUMPABLE, 1, 0, 0, 0);
  if (!configuration.empty() && access(configuration.c_str(), R_OK) != 0)
    notice_ = "user: a reload will fail: that user cannot read " + configuration;
  return "";
}

std::string privileges::drop(std::string_view nic) {
  // Without CAP_SETPCAP the bounding set cannot change, and libcap-ng would say so in the syslog.
  capng_get_caps_process();
  const bool may_set_bounds = capng_have_capability(CAPNG_EFFECTIVE, CAP_SETPCAP) != 0;
  choose(capabilities_needed(nic, geteuid() == 0));
  if (may_set_bounds) capng_apply(CAPNG_SELECT_BOUNDS);
  if (capng_apply(CAPNG_SELECT_CAPS) != 0) return failure("give up capabilities");
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return failure("renounce rights");
  return restrict_other_threads().error_or("");
}

}  // namespace wirebird::agent
