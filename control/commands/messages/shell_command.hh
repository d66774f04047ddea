#pragma once

#include "control/commands/connect/connection.hh"

#include <cstddef>
#include <string>

namespace wirebird::commands {

struct shell_result {
  std::string output{};  ///< without the last line end
  bool has_failed = false;
};

/// Runs a command of the shell with the request as its standard input, and its subject in
/// $NATS_SUBJECT. The command has a session of its own, so that Ctrl-C lets it finish, and it
/// cannot be stopped for a use of the terminal. An output above `size_max` is cut, but stays above
/// that size. Throws a failure.
[[nodiscard]] shell_result run_for_request(const std::string& command, const message& request,
                                           std::size_t size_max);

}  // namespace wirebird::commands
