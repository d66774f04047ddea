#include "control/keeper/engine_program.hh"

#include "control/config/rows/address.hh"
#include "control/keeper/engine_process.hh"

#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <system_error>

namespace wirebird::agent {

namespace {

constexpr config::engine_version oldest_engine{2, 9, 0};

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
    if (version && *version >= oldest_engine) return {path, *version, ""};
    rejected += " (" + path + " says: " + said.output.substr(0, 200) + ")";
  }
  return {.path = "",
          .version = {},
          .error = "JetStream needs nats-server " + oldest_engine.text() +
                   " or later as its storage engine, but " +
                   (configured.empty() ? "none is installed" : configured + " is none") + rejected +
                   ". Install it with `apt install nats-server && systemctl disable --now "
                   "nats-server`, or name it with jetstream_engine"};
}

}  // namespace wirebird::agent
