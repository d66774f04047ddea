#include "control/keeper/engine_identity.hh"

#include <cerrno>

#include <cap-ng.h>
#include <grp.h>
#include <pwd.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

bool has_capability(unsigned number) {
  capng_get_caps_process();
  return capng_have_capability(CAPNG_EFFECTIVE, number) != 0;
}

bool change_user(const store_owner& user) {
  const passwd* const known = getpwuid(user.uid);
  const int grouped =
      known != nullptr ? initgroups(known->pw_name, user.gid) : setgroups(0, nullptr);
  return user.uid == 0 || (grouped == 0 && setgid(user.gid) == 0 && setuid(user.uid) == 0);
}

}  // namespace

bool assume_identity(const engine_identity& wanted) {
  if (wanted.capability && !has_capability(*wanted.capability)) {
    errno = EPERM;
    return false;
  }
  const bool may_set_bounds = has_capability(CAP_SETPCAP);
  capng_clear(CAPNG_SELECT_ALL);
  if (wanted.capability) {
    constexpr auto sets = static_cast<capng_type_t>(CAPNG_EFFECTIVE | CAPNG_PERMITTED);
    capng_update(CAPNG_ADD, sets, *wanted.capability);
    capng_update(CAPNG_ADD, CAPNG_BOUNDING_SET, *wanted.capability);
  }
  if (may_set_bounds) capng_apply(CAPNG_SELECT_BOUNDS);
  if (geteuid() == 0 && !wanted.keeps_groups && !change_user(wanted.user)) return false;
  // Without new privileges, not even user 0 regains a capability when it runs the engine.
  return capng_apply(CAPNG_SELECT_CAPS) == 0 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
}

bool may_change_user() {
  return geteuid() == 0 && has_capability(CAP_SETUID) && has_capability(CAP_SETGID);
}

file_access_as::file_access_as(store_owner user) noexcept {
  if (!may_change_user()) return;
  setfsgid(user.gid);
  setfsuid(user.uid);
}

file_access_as::~file_access_as() {
  const int error = errno;
  setfsuid(geteuid());
  setfsgid(getegid());
  errno = error;
}

}  // namespace wirebird::agent
