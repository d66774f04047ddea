#include "control/os/server_process.hh"

#include <cerrno>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string_view>
#include <vector>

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

/// returns: an empty string if the process has ended, or if its rights exceed ours.
std::string link_target(const std::filesystem::path& link) {
  std::error_code unreadable;
  const std::string target = std::filesystem::read_symlink(link, unreadable);
  return target.substr(0, target.rfind(" (deleted)"));  // after an upgrade of the package
}

bool has_process_name(const std::filesystem::path& process, const std::string& name) {
  constexpr std::size_t kernel_name_max = 15;
  return content_of(process / "comm") == name.substr(0, kernel_name_max) + "\n";
}

bool is_engine_or_keeper(const std::filesystem::path& process) {
  const std::string command = content_of(process / "cmdline");
  return command.starts_with("wirebird-engine") || command.starts_with("wirebird-keeper");
}

bool runs_wirebird(const std::filesystem::path& process) {
  if (link_target(process / "exe").ends_with("/wirebird")) return true;
  if (!content_of(process / "comm").starts_with("nats-server")) return false;
  // The file may be a copy under that name, or hidden from us. Thread names are public.
  std::error_code gone;
  for (std::filesystem::directory_iterator each(process / "task", gone), end; each != end;
       each.increment(gone))
    if (has_process_name(each->path(), "worker 0")) return true;
  return false;
}

std::vector<pid_t> servers_where(auto is_wanted) {
  std::vector<pid_t> found;
  std::error_code gone;
  for (const auto& process : std::filesystem::directory_iterator("/proc", gone)) {
    const auto pid = pid_in(process.path().filename().string());
    if (pid && *pid != ::getpid() && is_wanted(process.path()) &&
        !is_engine_or_keeper(process.path()))
      found.push_back(*pid);
  }
  return found;
}

/// The error does not quote the file, which may be a configuration with passwords.
result<pid_t> read_pid_file(const std::string& path) {
  constexpr std::size_t bytes_max = 4096;
  std::string text(bytes_max, ' ');
  std::ifstream file(path, std::ios::binary);
  if (!file) return std::unexpected("cannot read " + path + ": " + std::strerror(errno));
  file.read(text.data(), std::ssize(text));
  text.erase(text.find_last_not_of(" \t\r\n") + 1);  // as `echo $! >FILE` leaves it
  if (const std::optional<pid_t> pid = pid_in(text)) return *pid;
  return std::unexpected("invalid pid: " + path + " is not a file with a process ID");
}

/// returns: the Wirebird servers that run under this name, or else those that run the executable
/// `wirebird` under any name. Storage engines and real nats-servers are never among them.
std::vector<pid_t> servers_of(const std::string& program) {
  std::vector<pid_t> named = servers_where([&program](const std::filesystem::path& process) {
    return has_process_name(process, program) &&
           (!program.starts_with("nats-server") || runs_wirebird(process));
  });
  // Any other name tells one installation from the others on its machine.
  if (!named.empty() || (program != "wirebird" && program != "nats-server")) return named;
  // A command on the host does not mean the servers in its containers.
  const std::string own_namespace = link_target("/proc/self/ns/pid");
  return servers_where([&own_namespace](const std::filesystem::path& process) {
    return link_target(process / "ns/pid") == own_namespace && runs_wirebird(process);
  });
}

}  // namespace

result<pid_t> find_server(const std::string& program, const std::string& target) {
  if (!target.empty()) {
    if (std::error_code none; std::filesystem::is_regular_file(target, none))
      return read_pid_file(target);
    const std::optional<pid_t> pid = pid_in(target);
    if (!pid) return std::unexpected("invalid pid: " + target);
    return *pid;
  }
  const std::vector<pid_t> found = servers_of(program);
  if (found.empty()) return std::unexpected("no " + program + " processes running");
  if (found.size() == 1) return found.front();
  std::string list = "multiple " + program + " processes running:\n";
  for (const pid_t one : found) list += std::to_string(one) + "\n";
  return std::unexpected(list);
}

}  // namespace wirebird::agent
