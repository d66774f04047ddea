#include "control/keeper/store_access.hh"

#include "control/keeper/engine_identity.hh"
#include "control/keeper/foreign_engine.hh"
#include "control/keeper/keeper.hh"
#include "control/keeper/store_directory.hh"
#include "control/keeper/store_trial.hh"
#include "dataplane/base/result.hh"

#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <linux/capability.h>
#include <poll.h>
#include <pwd.h>
#include <sys/file.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

namespace fs = std::filesystem;

/// The engine of a killed Wirebird needs a moment to end.
constexpr int lock_attempts = 100;
constexpr int lock_pause_ms = 20;

/// The identities for an engine that stays root, from the weakest on.
std::array<engine_identity, 4> identities_of_root(const store_owner& of_store) {
  const store_owner root{0, of_store.uid == 0 ? of_store.gid : getegid()};
  return {{{.user = root},
           {.user = root, .keeps_groups = true},
           {.user = root, .keeps_groups = true, .capability = CAP_DAC_READ_SEARCH},
           {.user = root, .keeps_groups = true, .capability = CAP_DAC_OVERRIDE}}};
}

std::string refusal_of(const store_trial& failed, uid_t user) {
  return "user " + name_of_user(user) + " cannot use " + failed.denied_path +
         ". To repair that, run as root: `" + failed.repair + "`";
}

/// Without root there is no identity to choose. As in nats-server, a stream that the user cannot
/// use does not stop the start.
result<engine_identity> own_identity(const fs::path& store, const store_owner& owner,
                                     std::vector<std::string>& warnings) {
  const engine_identity own{.user = owner};
  const store_trial trial = try_store(store, own);
  if (trial.denied_path.empty()) return own;
  std::string problem = refusal_of(trial, geteuid());
  if (owner.uid != geteuid()) problem += ", or run Wirebird as " + name_of_user(owner.uid);
  if (access(store.c_str(), R_OK | W_OK | X_OK) != 0) return std::unexpected(problem);
  warnings.push_back("streams or consumers may be missing, because " + problem);
  return own;
}

/// Chooses the weakest identity that can use the whole store. A store of another user is never
/// opened as root if the engine can become that user.
result<engine_identity> choose_identity(const fs::path& store, const store_owner& owner,
                                        std::vector<std::string>& warnings) {
  if (geteuid() != 0) return own_identity(store, owner, warnings);
  if (owner.uid != 0) {
    const store_trial trial = try_store(store, {.user = owner});
    if (trial.has_passed()) return engine_identity{.user = owner};
    if (trial.has_identity) return std::unexpected(refusal_of(trial, owner.uid));
    warnings.push_back("the storage engine runs as root, because it cannot become " +
                       name_of_user(owner.uid) +
                       ", who owns the store: that needs CAP_SETUID and CAP_SETGID");
  }
  store_trial failed;
  for (const engine_identity& each : identities_of_root(owner)) {
    store_trial trial = try_store(store, each);
    if (!trial.has_identity) continue;
    if (trial.has_passed()) {
      if (each.capability)
        warnings.push_back(
            std::string("the storage engine keeps ") +
            (*each.capability == CAP_DAC_OVERRIDE ? "CAP_DAC_OVERRIDE" : "CAP_DAC_READ_SEARCH") +
            ", because root cannot use " + failed.denied_path + " without it");
      return each;
    }
    failed = std::move(trial);
  }
  return std::unexpected(refusal_of(failed, 0));
}

owned_descriptor open_for_lock(const store_directory& store) {
  constexpr int flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;
  if (const int opened = openat(store.place.get(), ".", flags); opened >= 0)
    return owned_descriptor(opened);
  const file_access_as owner(store.owner);
  return owned_descriptor(openat(store.place.get(), ".", flags));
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

store_owner user_named(const std::string& user) {
  if (user.empty()) return {geteuid(), getegid()};
  if (const passwd* const known = getpwnam(user.c_str())) return {known->pw_uid, known->pw_gid};
  uid_t uid = 0;
  std::from_chars(user.data(), user.data() + user.size(), uid);
  const passwd* const known = getpwuid(uid);
  return {uid, known != nullptr ? known->pw_gid : uid};
}

std::string default_store_dir(const char* temporary) {
  return fs::path(temporary != nullptr && *temporary != '\0' ? temporary : "/tmp") / "nats";
}

store_access take_store(const std::string& store_dir, const std::string& user) {
  store_access result;
  std::error_code ignored;
  const fs::path store = fs::absolute(store_path(store_dir), ignored);
  const store_owner usual = user_named(geteuid() == 0 ? user : "");
  const bool is_default = store_dir == default_store_dir();
  const store_directory found = reach_store(store, usual, is_default);
  if (!found.error.empty()) {
    result.error = "cannot open the store " + store.string() + ": " + found.error;
    return result;
  }
  const uid_t owner = found.owner.uid;
  if (!found.warning.empty()) result.warnings.push_back(found.warning);
  result.lock = open_for_lock(found);
  const std::string owned = "the store " + store.string() + " belongs to " + name_of_user(owner);
  // Any user can create the default directory, and the engine gets the secret of its links.
  if (is_default && owner != usual.uid && owner != 0) {
    result.error = owned + ", who may not be trusted: name it in store_dir to use it";
    return result;
  }
  if (result.lock) lock_store(store, owner, result);
  if (!result.error.empty()) return result;
  const auto identity = choose_identity(store, found.owner, result.warnings);
  if (!identity)
    result.error = owned + ", and " + identity.error();
  else if (!assume_identity(*identity))
    result.error = owned + ", and the engine cannot give up its rights: " + std::strerror(errno);
  else if (!result.lock || access(store.c_str(), R_OK | W_OK | X_OK) != 0)
    result.error = owned + ", and user " + name_of_user(geteuid()) +
                   " cannot write to it: run Wirebird as its owner or as root, or check the "
                   "permissions of its parent directories and the service's ReadWritePaths";
  const uid_t of_server = user_named(user).uid;
  result.needs_spare = of_server != 0 && of_server != geteuid();
  return result;
}

}  // namespace wirebird::agent
