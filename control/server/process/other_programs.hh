#pragma once

#include <string>

namespace wirebird::agent {

/// The path of another program of ours: beside this one, or where the build puts it. returns: an
/// empty text if there is none.
[[nodiscard]] std::string find_program(const std::string& name);

/// Whether `word`, the first one of the command line, names a command that wirebird-client runs.
[[nodiscard]] bool is_client_command(const char* word);

/// Becomes wirebird-client with these arguments. returns: one sentence on why it failed.
[[nodiscard]] std::string become_client(char** arguments);

}  // namespace wirebird::agent
