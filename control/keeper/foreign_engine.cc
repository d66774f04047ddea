#include "control/keeper/foreign_engine.hh"

#include "control/config/file/file_reader.hh"
#include "control/config/resolve.hh"
#include "control/keeper/keeper.hh"
#include "control/keeper/process_activity.hh"
#include "control/keeper/store_access.hh"

#include <csignal>
#include <fstream>
#include <map>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include <poll.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

constexpr int inspection_pause_ms = 20;
/// About three seconds. Rounds count instead of time, so a pause of the machine costs one round.
constexpr int blocked_rounds_max = 150;
/// A killed inspector that has not ended after so many further rounds is abandoned.
constexpr int killed_rounds_max = 10;
constexpr int uses_store_status = 10;

/// Another process, as /proc shows it. It may end at any moment.
class other_process {
 public:
  explicit other_process(std::filesystem::path directory) : directory_(std::move(directory)) {}

  [[nodiscard]] bool is_named_nats_server() const {
    std::string name;
    std::getline(std::ifstream(directory_ / "comm"), name);
    return name.starts_with("nats-server");
  }

  /// Blocks for as long as the file system of its program, configuration or store does.
  [[nodiscard]] bool uses(const std::filesystem::path& store, uid_t owner) const {
    std::error_code gone;
    // Wirebird may be installed under that name, too.
    if (std::filesystem::equivalent(directory_ / "exe", "/proc/self/exe", gone)) return false;
    return has_file_below((store / "").string()) ||
           (runs_as_root_or(owner) && std::filesystem::equivalent(configured_store(), store, gone));
  }

 private:
  [[nodiscard]] bool runs_as_root_or(uid_t user) const {
    struct stat found {};
    return stat(directory_.c_str(), &found) == 0 &&
           (found.st_uid == 0 || found.st_uid == user || found.st_uid == geteuid());
  }

  [[nodiscard]] bool has_file_below(const std::string& prefix) const {
    std::error_code gone;
    for (std::filesystem::directory_iterator file(directory_ / "fd", gone), end; file != end;
         file.increment(gone)) {
      const std::filesystem::path target = std::filesystem::read_symlink(file->path(), gone);
      // In another mount namespace, the same path may name another file.
      if (target.string().starts_with(prefix) &&
          std::filesystem::equivalent(target, file->path(), gone))
        return true;
    }
    return false;
  }

  /// returns: an empty path if it has no store, or if its options cannot be read.
  [[nodiscard]] std::filesystem::path configured_store() const {
    const std::vector<std::string> words = list("cmdline");
    // An engine of Wirebird holds the lock, and its configuration has no path.
    if (words.empty() || words.front() == "wirebird-engine") return {};
    std::vector<const char*> arguments;
    for (std::size_t i = 1; i < words.size(); ++i) arguments.push_back(words[i].c_str());
    const config::parsed_flags flags = config::parse_flags(arguments);
    config::map file;
    for (const config::given_flag& each : flags.given) {
      if (each.which->name() == "t" || each.which->name() == "signal") return {};
      if (each.which->name() == "config") file = read(*each.content.as<std::string>());
    }
    const config::jetstream_options wanted = config::resolve(file, flags.given).run.jetstream;
    if (!wanted.is_on) return {};
    const std::string usual = default_store_dir(variable("TMPDIR").value_or("").c_str());
    return seen_from_here(store_path(wanted.store_dir.empty() ? usual : wanted.store_dir));
  }

  [[nodiscard]] std::vector<std::string> list(const char* name) const {
    std::vector<std::string> all;
    std::ifstream stream(directory_ / name);
    for (std::string each; std::getline(stream, each, '\0');) all.push_back(each);
    return all;
  }

  [[nodiscard]] std::optional<std::string> variable(const std::string& name) const {
    for (const std::string& each : list("environ"))
      if (each.starts_with(name + "=")) return each.substr(name.size() + 1);
    return std::nullopt;
  }

  /// It may have another working directory, and other mounts.
  [[nodiscard]] std::filesystem::path seen_from_here(const std::filesystem::path& its) const {
    return directory_ / (its.is_absolute() ? "root" : "cwd") / its.relative_path();
  }

  [[nodiscard]] config::map read(const std::string& configuration) const {
    const auto open_file = [this](const std::string& name) -> result<std::string> {
      const std::filesystem::path file = seen_from_here(name);
      std::error_code error;
      // Reading a FIFO, a device or a file in /proc could block, or take bytes from its reader.
      if (std::filesystem::file_size(file, error) == 0 || error) return "";
      return config::system_sources(false).open(file);
    };
    const auto environment = [this](const std::string& name) { return variable(name); };
    const config::sources its{
        .open = open_file, .environment = environment, .cuts_variables = true};
    return config::read_configuration(configuration, its).content;
  }

  std::filesystem::path directory_;
};

/// A child process that calls other_process::uses(). A blocked thread could not be killed, and
/// would keep the privileges that the keeper gives up.
struct inspector {
  std::string inspected;  ///< the process ID
  int blocked_rounds = 0;
};

/// returns: whether the wait for this inspector is over.
bool collect_inspection(pid_t child, inspector& one, foreign_engines& found) {
  if (int status = 0; waitpid(child, &status, WNOHANG) != 0) {
    if (WIFEXITED(status) && WEXITSTATUS(status) == uses_store_status) found.user = one.inspected;
    return true;
  }
  if (!is_runnable(child) && ++one.blocked_rounds == blocked_rounds_max) {
    kill(child, SIGKILL);
    found.unchecked.push_back(one.inspected);
  }
  return one.blocked_rounds >= blocked_rounds_max + killed_rounds_max;
}

}  // namespace

foreign_engines find_foreign_engines(const std::filesystem::path& store, uid_t owner) {
  std::error_code gone;
  std::filesystem::path resolved = std::filesystem::canonical(store, gone);
  if (gone) resolved = store;
  foreign_engines found;
  std::map<pid_t, inspector> inspectors;
  for (std::filesystem::directory_iterator each("/proc", gone), end; each != end;
       each.increment(gone)) {
    const other_process process(each->path());
    if (!process.is_named_nats_server()) continue;
    const pid_t child = fork();
    if (child == 0) {
      prctl(PR_SET_PDEATHSIG, SIGKILL);
      closefrom(0);  // a blocked inspector must not hold the store's lock or the log's pipe
      _exit(process.uses(resolved, owner) ? uses_store_status : 0);
    }
    if (child > 0)
      inspectors[child].inspected = each->path().filename();
    else if (process.uses(resolved, owner))
      found.user = each->path().filename();
  }
  while (!inspectors.empty()) {
    poll(nullptr, 0, inspection_pause_ms);
    for (auto next = inspectors.begin(); next != inspectors.end();)
      next = collect_inspection(next->first, next->second, found) ? inspectors.erase(next)
                                                                  : std::next(next);
  }
  return found;
}

}  // namespace wirebird::agent
