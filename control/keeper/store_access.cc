#include "control/keeper/store_access.hh"

#include "control/keeper/foreign_engine.hh"
#include "control/keeper/keeper.hh"
#include "control/keeper/store_directory.hh"

#include <cerrno>
#include <charconv>
#include <cstring>
#include <system_error>

#include <cap-ng.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

namespace fs = std::filesystem;

/// The engine of a killed Wirebird needs a moment to end.
constexpr int lock_attempts = 100;
constexpr int lock_pause_ms = 20;

/// wirebird has already checked `user`.
store_owner user_named(const std::string& user) {
  if (user.empty()) return {geteuid(), getegid()};
  if (const passwd* const known = getpwnam(user.c_str())) return {known->pw_uid, known->pw_gid};
  uid_t uid = 0;
  std::from_chars(user.data(), user.data() + user.size(), uid);
  const passwd* const known = getpwuid(uid);
  return {uid, known != nullptr ? known->pw_gid : uid};
}

bool give_up_privileges(const store_owner& owner) {
  capng_get_caps_process();
  const bool may_set_bounds = capng_have_capability(CAPNG_EFFECTIVE, CAP_SETPCAP) != 0;
  capng_clear(CAPNG_SELECT_ALL);
  if (may_set_bounds) capng_apply(CAPNG_SELECT_BOUNDS);
  if (geteuid() == 0) {
    const passwd* const known = getpwuid(owner.uid);
    const int grouped =
        known != nullptr ? initgroups(known->pw_name, owner.gid) : setgroups(0, nullptr);
    if (owner.uid != 0 && (grouped != 0 || setgid(owner.gid) != 0 || setuid(owner.uid) != 0))
      return false;
  }
  // Without new privileges, not even user 0 regains a capability when it runs the engine.
  return capng_apply(CAPNG_SELECT_CAPS) == 0 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
}

void lock_store(const fs::path& store, uid_t owner, store_access& result) {
  for (int attempt = 1; flock(result.lock.get(), LOCK_EX | LOCK_NB) != 0; ++attempt) {
    if (errno != EWOULDBLOCK) {
      result.warnings.push_back("cannot lock " + store.string() + " (" + std::strerror(errno) +
                                "): make sure that no other server uses this store");
      break;
    }
    if (attempt == lock_attempts) {
      result.error = "the store " + store.string() + " is in use by another Wirebird";
      return;
    }
    poll(nullptr, 0, lock_pause_ms);
  }
  const foreign_engines found = find_foreign_engines(store, owner);
  if (!found.user.empty())
    result.error =
        "the store " + store.string() + " is in use by nats-server, process " + found.user;
  for (const std::string& pid : found.unchecked)
    result.warnings.push_back("cannot check the store of nats-server, process " + pid +
                              ", whose file system does not answer: make sure that it is not " +
                              store.string());
}

}  // namespace

std::string default_store_dir(const char* temporary) {
  return fs::path(temporary != nullptr && *temporary != '\0' ? temporary : "/tmp") / "nats";
}

store_access take_store(const std::string& store_dir, const std::string& user) {
  store_access result;
  std::error_code ignored;
  const fs::path store = fs::absolute(store_path(store_dir), ignored);
  const store_owner usual = user_named(geteuid() == 0 ? user : "");
  const store_directory found = reach_store(store, usual);
  if (!found.error.empty()) {
    result.error = "cannot open the store " + store.string() + ": " + found.error;
    return result;
  }
  const uid_t owner = found.owner.uid;
  result.lock =
      owned_descriptor(openat(found.place.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const std::string owned = "the store " + store.string() + " belongs to " + name_of_user(owner);
  // Any user can create the default directory, and the engine gets the secret of its links.
  if (store_dir == default_store_dir() && owner != usual.uid && owner != 0) {
    result.error = owned + ", who may not be trusted: name it in store_dir to use it";
    return result;
  }
  if (result.lock) lock_store(store, owner, result);
  if (!result.error.empty()) return result;
  if (!give_up_privileges(found.owner))
    result.error = owned + ", and the engine cannot become that user: " + std::strerror(errno);
  else if (!result.lock || access(store.c_str(), R_OK | W_OK | X_OK) != 0)
    result.error = owned + ", and user " + name_of_user(geteuid()) +
                   " cannot write to it: run Wirebird as its owner or as root, or check the "
                   "permissions of its parent directories and the service's ReadWritePaths";
  const uid_t of_server = user_named(user).uid;
  result.needs_spare = of_server != 0 && of_server != geteuid();
  return result;
}

}  // namespace wirebird::agent
