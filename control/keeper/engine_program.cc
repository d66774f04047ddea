#include "control/keeper/engine_program.hh"

#include "control/config/letters.hh"
#include "control/keeper/engine_process.hh"
#include "control/keeper/keeper.hh"
#include "control/keeper/store_access.hh"
#include "control/keeper/store_format.hh"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <system_error>

#include <poll.h>

namespace wirebird::agent {

namespace {

constexpr config::engine_version oldest_engine{2, 9, 0};

/// Starts the program on an empty store, until it logs its API level. returns: 0 if it does not.
unsigned logged_api_level(const std::string& program, const std::string& store_dir) {
  constexpr std::string_view label = "API Level:";
  constexpr int wait_ms_max = 20'000;
  constexpr int reads_max = 1000;
  engine_process child(program, {"-js", "-sd", store_dir, "-a", "127.0.0.1", "-p", "-1"}, {});
  pollfd waited{child.output(), POLLIN, 0};
  for (int reads = 0; reads < reads_max && poll(&waited, 1, wait_ms_max) > 0; ++reads) {
    const auto lines = child.read_lines();
    if (!lines) break;
    for (const std::string& line : *lines) {
      if (const std::size_t at = line.find(label); at != line.npos)
        return static_cast<unsigned>(std::strtoul(line.c_str() + at + label.size(), nullptr, 10));
      if (line.ends_with("Server is ready")) return 0;
    }
  }
  return 0;
}

/// Even a patch release may raise the level, so only the program itself knows it for sure.
unsigned api_level_of(const std::string& program, const config::engine_version& version) {
  // A container may have no writable temporary directory.
  for (std::string scratch : {default_store_dir(), default_store_dir("/dev/shm")}) {
    scratch += "-XXXXXX";
    if (mkdtemp(scratch.data()) == nullptr) continue;
    const unsigned level = logged_api_level(program, scratch);
    std::error_code ignored;
    std::filesystem::remove_all(scratch, ignored);
    return std::max(level, version.api_level());
  }
  return version.api_level();
}

}  // namespace

std::vector<std::string> engine_candidates(const std::string& configured) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  const fs::path self = fs::read_symlink("/proc/self/exe", ignored);
  std::vector<fs::path> places{configured};
  if (configured.find('/') == std::string::npos) {
    const std::string name = configured.empty() ? "nats-server" : configured;
    // An image whose `nats-server` is Wirebird keeps the real one in the first directory.
    places = {self.parent_path().parent_path() / "libexec/wirebird" / name};
    const char* const path = std::getenv("PATH");
    const std::string directories = std::string(path == nullptr ? "" : path) + ":/usr/sbin";
    for (const std::string& each : config::split(directories, ':'))
      if (each.starts_with('/')) places.push_back(fs::path(each) / name);
  }
  std::vector<std::string> found;
  for (const fs::path& each : places)
    if (fs::is_regular_file(each, ignored) && !fs::equivalent(each, self, ignored))
      found.push_back(each);
  return found;
}

engine_program choose_engine(const std::vector<std::string>& candidates,
                             const std::string& configured) {
  constexpr std::string_view greeting = "nats-server: v";
  std::string rejected;
  for (const std::string& path : candidates) {
    const program_result said = run_briefly(path, {"--version"});
    const auto version = said.has_succeeded && said.output.starts_with(greeting)
                             ? config::engine_version::parse(said.output.substr(greeting.size()))
                             : std::nullopt;
    if (version && *version >= oldest_engine) return {path, *version, "", version->api_level()};
    rejected += " (" + path + " says: " + said.output.substr(0, 200) + ")";
  }
  const std::string safe_engine = "nats-server " + std::string(config::repaired_engines);
  std::error_code ignored;
  // A directory or Wirebird itself is no candidate.
  const bool exists = !candidates.empty() || (configured.find('/') != std::string::npos &&
                                              std::filesystem::exists(configured, ignored));
  std::string error = "JetStream needs nats-server " + oldest_engine.text() +
                      " or later as its storage engine, but ";
  if (configured.empty())
    error += "none is installed" + rejected + ". Install the package wirebird-engine, or set " +
             "jetstream_engine to the path of " + safe_engine +
             ". In a container, use the image whose tag ends in -jetstream";
  else
    error += "jetstream_engine names " + configured +
             (exists ? ", which is not one" : ", which was not found") + rejected +
             ". Correct that option, so that it names " + safe_engine;
  return {.path = "", .version = {}, .error = std::move(error)};
}

result<> check_store(const engine_program& program, const std::string& store_dir,
                     bool is_clustered) {
  const auto conflict_at = [&](unsigned level) {
    return store_conflict(store_path(store_dir), program.version, level, is_clustered);
  };
  std::string conflict = conflict_at(program.api_level);
  if (!conflict.empty() && program.api_level > 0)
    conflict = conflict_at(api_level_of(program.path, program.version));
  if (!conflict.empty()) return std::unexpected(std::move(conflict));
  return {};
}

std::optional<std::string> downgrade_warning(const engine_program& program,
                                             const std::string& store_dir) {
  const auto writer = recorded_release(store_path(store_dir));
  if (!writer || *writer <= program.version) return std::nullopt;
  return "nats-server " + writer->text() +
         " wrote this store, and the storage engine is the older " + program.version.text() +
         ": it ignores the newer features of encrypted streams";
}

result<> check_configuration(const engine_program& program, const std::string& text) {
  const owned_descriptor trial = private_file(text);
  const program_result checked =
      run_briefly(program.path, {"-t", "--config", inherited_path(trial)}, {trial.get()});
  if (checked.has_succeeded) return {};
  return std::unexpected("the storage engine, nats-server " + program.version.text() +
                         ", refuses its configuration: " + checked.output);
}

}  // namespace wirebird::agent
