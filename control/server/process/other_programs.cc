#include "control/server/process/other_programs.hh"

#include "control/config/flags/client_commands.hh"
#include "control/config/letters.hh"

#include <array>
#include <cerrno>
#include <cstring>
#include <vector>

#include <unistd.h>

namespace wirebird::agent {

std::string find_program(const std::string& name) {
  std::array<char, 4096> path{};
  const ssize_t size = readlink("/proc/self/exe", path.data(), path.size());
  if (size <= 0) return "";
  const std::string own(path.data(), static_cast<std::size_t>(size));
  const std::string folder = own.substr(0, own.rfind('/') + 1);
  return access((folder + name).c_str(), X_OK) == 0 ? folder + name : "";
}

bool has_client_command(std::span<const char* const> arguments) {
  const std::size_t at = config::count_connection_options(arguments);
  return at < arguments.size() && config::find_client_command(arguments[at]) != nullptr;
}

std::string become_client(char** arguments) {
  const std::string program = find_program("wirebird-client");
  if (program.empty()) return "there is no wirebird-client beside this program";
  execv(program.c_str(), arguments);
  return "cannot run " + program + ": " + std::strerror(errno);
}

void show_help_of_command(std::span<char* const> arguments) {
  if (arguments.size() < 3 || config::find_client_command(arguments[2]) == nullptr) return;
  const std::string first = config::lower_case(arguments[1]);
  if (first != "help" && first != "--help" && first != "-h") return;
  std::string flag = "--help";
  std::vector<char*> words{arguments[0], arguments[2], flag.data()};
  if (arguments.size() > 3 && arguments[3][0] != '-') words.push_back(arguments[3]);
  words.push_back(nullptr);
  static_cast<void>(become_client(words.data()));
}

}  // namespace wirebird::agent
