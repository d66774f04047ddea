#include "control/keeper/store_trial.hh"

#include "control/keeper/engine_process.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <map>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

namespace fs = std::filesystem;

constexpr int no_identity_status = 10;
/// Of ACCOUNT/streams/STREAM/obs/CONSUMER/o.dat. The limit also ends a cycle of symbolic links.
constexpr int store_depth_max = 6;

std::string quoted_path(const fs::path& path) {
  std::string text = "'";
  for (const char each : path.native())
    text.append(each == '\'' ? std::string_view(R"('\'')") : std::string_view(&each, 1));
  return text + "'";
}

/// Other files, such as an operator's notes and copies, may have any permissions.
bool is_file_of_engine(const fs::path& name) {
  constexpr std::array<std::string_view, 8> extensions{".blk", ".dat", ".db",  ".fss",
                                                       ".idx", ".inf", ".key", ".sum"};
  return name.native().starts_with("snap.") ||
         std::ranges::count(extensions, name.extension().native()) != 0;
}

/// For an entry at the top of the store. A directory that cannot be read may be an account's.
bool may_be_account(const fs::path& entry) {
  const std::string name = entry.filename();
  std::error_code error;
  if (name == "lost+found" || name.starts_with('.')) return false;
  if (!fs::is_directory(entry, error)) return static_cast<bool>(error);
  return fs::is_empty(entry, error) || error || fs::exists(entry / "streams", error) ||
         fs::exists(entry / "_js_", error);
}

bool is_denied(const fs::path& path, int mode) {
  return access(path.c_str(), mode) != 0 && errno == EACCES;
}

/// The store and the directories above it. They are opened before the process loses its rights, so
/// that one obstacle does not hide the next.
class store_survey {
 public:
  explicit store_survey(const fs::path& store) {
    std::error_code error;
    store_ = fs::canonical(store, error);
    if (error) store_ = store;
    for (fs::path each : {store, store_})
      while (each.has_relative_path()) {
        each = each.parent_path();
        parents_.try_emplace(each, open(each.c_str(), O_PATH | O_CLOEXEC));
      }
    descriptor_ = owned_descriptor(open(store.c_str(), O_PATH | O_CLOEXEC));
    root_ = descriptor_ ? fs::path(inherited_path(descriptor_)) : store_;
    for (fs::directory_iterator each(root_, error), end; each != end; each.increment(error))
      if (!may_be_account(each->path())) unrelated_.insert(each->path());
  }

  /// Checks the present identity of the process.
  [[nodiscard]] store_trial check() const {
    store_trial found;
    for (const auto& [path, parent] : parents_) {
      if (!is_denied(inherited_path(parent), X_OK)) continue;
      if (found.denied_path.empty()) found = {.denied_path = path, .repair = "chmod a+x"};
      found.repair += " " + quoted_path(path);
    }
    const fs::path inside = first_denied(root_, true, 0);
    if (inside.empty()) return found;
    if (found.denied_path.empty())
      found.denied_path = store_.native() + inside.native().substr(root_.native().size());
    else
      found.repair += " && ";
    found.repair += "chown -R " + std::to_string(geteuid()) + " " + quoted_path(store_) +
                    " && chmod -R u+rwX " + quoted_path(store_);
    return found;
  }

 private:
  /// returns: an empty path if this entry and everything below it are usable.
  [[nodiscard]] fs::path first_denied(const fs::path& entry, bool is_directory, int depth) const {
    if (depth == 1 && (unrelated_.contains(entry) || !may_be_account(entry))) return {};
    if (!is_directory)
      return is_file_of_engine(entry.filename()) && is_denied(entry, R_OK | W_OK) ? entry
                                                                                  : fs::path();
    if (is_denied(entry, R_OK | W_OK | X_OK)) return entry;
    if (depth == store_depth_max) return {};
    std::error_code error;
    for (fs::directory_iterator each(entry, error), end; each != end; each.increment(error)) {
      // The type of a symbolic link's target is unknown if the way to it is closed.
      const bool is_inner = each->is_directory(error) || error == std::errc::permission_denied;
      if (fs::path denied = first_denied(each->path(), is_inner, depth + 1); !denied.empty())
        return denied;
    }
    return {};
  }

  fs::path store_;
  std::map<fs::path, owned_descriptor> parents_;
  owned_descriptor descriptor_;  ///< of the store
  fs::path root_;                ///< leads to the store without passing its parents
  std::set<fs::path> unrelated_;
};

/// In the child. It writes the denied path, a null character and the repair to `report`.
[[noreturn]] void run_trial(const fs::path& store, const engine_identity& identity, int report) {
  // A child that blocks in the file system must not hold the store's lock or the log's pipe.
  dup2(report, 0);
  closefrom(1);
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  const store_survey survey(store);
  if (!assume_identity(identity)) _exit(no_identity_status);
  prctl(PR_SET_PDEATHSIG, SIGKILL);  // a change of user resets it
  const store_trial found = survey.check();
  const std::string text = found.denied_path + '\0' + found.repair;
  _exit(write(0, text.data(), text.size()) < 0 ? 1 : 0);
}

}  // namespace

store_trial try_store(const fs::path& store, const engine_identity& identity) {
  const owned_descriptor report = private_file("");
  const pid_t child = report ? fork() : -1;
  if (child == 0) run_trial(store, identity, report.get());
  int status = 0;
  if (child < 0 || waitpid(child, &status, 0) < 0) return {};
  const std::string text = whole_content(report);
  const std::size_t end = text.find('\0');
  return {.has_identity = !WIFEXITED(status) || WEXITSTATUS(status) != no_identity_status,
          .denied_path = text.substr(0, end),
          .repair = text.substr(end + 1)};
}

}  // namespace wirebird::agent
