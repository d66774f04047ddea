#pragma once

#include <span>
#include <string>

namespace wirebird::agent {

/// The path of another program of ours: beside this one, or where the build puts it. returns: an
/// empty text if there is none.
[[nodiscard]] std::string find_program(const std::string& name);

/// Whether the arguments behind the program's name have a command that wirebird-client runs.
[[nodiscard]] bool has_client_command(std::span<const char* const> arguments);

/// Becomes wirebird-client with these arguments. returns: one sentence on why it failed.
[[nodiscard]] std::string become_client(char** arguments);
/// Turns `help COMMAND [MODE]` into `COMMAND --help [MODE]`, and runs wirebird-client with that.
/// `arguments` begin with the program's name. It returns for other arguments, and if there is no
/// wirebird-client.
void show_help_of_command(std::span<char* const> arguments);

}  // namespace wirebird::agent
