#include "control/server/process/send_signal.hh"

#include "control/os/server_process.hh"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <optional>
#include <string_view>
#include <utility>

namespace wirebird::agent {

namespace {

std::optional<int> signal_of(std::string_view command) {
  constexpr std::array<std::pair<std::string_view, int>, 6> known{{{"stop", SIGKILL},
                                                                   {"quit", SIGINT},
                                                                   {"term", SIGTERM},
                                                                   {"reload", SIGHUP},
                                                                   {"reopen", SIGUSR1},
                                                                   {"ldm", SIGUSR2}}};
  for (const auto& [name, number] : known)
    if (name == command) return number;
  return std::nullopt;
}

}  // namespace

std::string send_signal(const std::string& program, const std::string& request) {
  const auto equals = request.find('=');
  const std::string command = request.substr(0, equals);
  const std::string target = equals == std::string::npos ? "" : request.substr(equals + 1);
  if (const auto more = target.find('='); more != std::string::npos)
    return "invalid signal parameters: [" + target.substr(more + 1) + "]";
  const result<pid_t> pid = find_server(program, target);
  if (!pid) return pid.error();
  const auto number = signal_of(command);
  if (!number) return "unknown signal \"" + command + "\"";
  if (::kill(*pid, *number) == 0) return "";
  return errno == ESRCH ? "no such process" : std::strerror(errno);
}

}  // namespace wirebird::agent
