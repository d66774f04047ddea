#include "control/os/server_process.hh"

#include <charconv>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string_view>

#include <unistd.h>

namespace wirebird::agent {

namespace {

std::optional<pid_t> pid_in(std::string_view text) {
  pid_t pid = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), pid);
  if (error != std::errc{} || end != text.data() + text.size() || pid <= 0) return std::nullopt;
  return pid;
}

std::string content_of(const std::filesystem::path& path) {
  // Unlike an iterator, this does not throw if a process ends while its file is being read.
  std::ostringstream content;
  content << std::ifstream(path, std::ios::binary).rdbuf();
  return content.str();
}

/// A storage engine is called nats-server, as Wirebird may be.
bool is_storage_engine(const std::filesystem::path& process) {
  return content_of(process / "cmdline").starts_with("wirebird-engine");
}

}  // namespace

std::vector<pid_t> servers_named(const std::string& program) {
  constexpr std::size_t kernel_name_max = 15;
  const std::string name = program.substr(0, kernel_name_max) + "\n";
  std::vector<pid_t> found;
  std::error_code gone;
  for (const auto& process : std::filesystem::directory_iterator("/proc", gone)) {
    const auto pid = pid_in(process.path().filename().string());
    if (pid && *pid != ::getpid() && content_of(process.path() / "comm") == name &&
        !is_storage_engine(process.path()))
      found.push_back(*pid);
  }
  return found;
}

result<pid_t> find_server(const std::string& program, std::string target) {
  if (!target.empty()) {
    if (std::error_code none; std::filesystem::is_regular_file(target, none)) {
      target = content_of(target);
      target.erase(target.find_last_not_of(" \t\r\n") + 1);  // as `echo $! >FILE` leaves it
    }
    const std::optional<pid_t> pid = pid_in(target);
    if (!pid) return error_result("invalid pid: " + target);
    return {*pid};
  }
  const std::vector<pid_t> found = servers_named(program);
  if (found.empty()) return error_result("no " + program + " processes running");
  if (found.size() == 1) return {found.front()};
  std::string list = "multiple " + program + " processes running:\n";
  for (const pid_t one : found) list += std::to_string(one) + "\n";
  return error_result(list);
}

}  // namespace wirebird::agent
