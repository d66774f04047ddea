// Turns `wirebird COMMAND` into wirebird-client, before the server's libraries are initialised.
//
// The constructors of DPDK, jemalloc and the other libraries would take about as long as a whole
// command. The code here runs before them, and even before that of the C library. So it allocates
// no memory, and `environ` is not set yet.
#include "control/config/flags/client_commands.hh"
#include "control/config/letters.hh"
#include "control/keeper/keeper_messages.hh"
#include "control/server/process/inherited_state.hh"
#include "control/server/process/other_programs.hh"
#include "control/server/process/standard_files.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <span>
#include <string_view>

#include <unistd.h>

namespace wirebird::agent {

namespace {

constexpr const char* client_name = "wirebird-client";

/// `arguments` begin behind the program's name.
bool has_client_command(std::span<char* const> arguments) noexcept {
  const std::size_t at = config::count_connection_options(arguments);
  return at < arguments.size() && config::find_client_command(arguments[at]) != nullptr;
}

/// returns: whether the arguments are `help COMMAND [MODE]`, in any spelling of help.
bool asks_for_help_with_command(std::span<char* const> arguments) noexcept {
  const auto is_first = [arguments](std::string_view word) {
    return std::ranges::equal(std::string_view(arguments[0]), word, {}, config::lower);
  };
  return arguments.size() > 1 && config::find_client_command(arguments[1]) != nullptr &&
         (is_first("help") || is_first("--help") || is_first("-h"));
}

/// Returns only if it fails. `path` is then empty, or errno has the reason.
void become_client(program_path& path, char* const* words, char* const* environment) noexcept {
  settle_inherited_state();
  hold_standard_files();
  if (find_program(client_name, path)) execve(path.data(), words, environment);
}

void dispatch_command(int count, char** words, char** environment) noexcept {
  // The keeper's first argument is a directory, which may have the name of a command.
  if (count < 2 || std::string_view(words[0]) == keeper_name) return;
  const std::span<char* const> arguments(words + 1, words + count);
  program_path path{};
  if (has_client_command(arguments)) {
    become_client(path, words, environment);
    if (path[0] == '\0')
      std::fprintf(stderr, "%s: there is no %s beside this program\n", words[0], client_name);
    else
      std::fprintf(stderr, "%s: cannot run %s: %s\n", words[0], path.data(), std::strerror(errno));
    std::_Exit(EXIT_FAILURE);
  }
  if (!asks_for_help_with_command(arguments)) return;
  auto flag = std::to_array("--help");
  char* const mode = arguments.size() > 2 && arguments[2][0] != '-' ? arguments[2] : nullptr;
  const std::array<char*, 5> help{words[0], arguments[1], flag.data(), mode, nullptr};
  become_client(path, help.data(), environment);  // if it fails, the server prints its own help
}

[[gnu::section(".preinit_array"), gnu::used]] constexpr auto* before_libraries = &dispatch_command;

}  // namespace

}  // namespace wirebird::agent
