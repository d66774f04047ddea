#pragma once

#include "control/config/command_line.hh"
#include "control/config/options.hh"

#include <functional>
#include <string>

namespace wirebird::agent {

inline constexpr int exit_after_signal = 0;
inline constexpr int exit_after_lame_duck = 0;
inline constexpr int exit_after_failed_start = 1;
inline constexpr int exit_after_revocation = 1;
inline constexpr int exit_after_lost_device = 69;  // EX_UNAVAILABLE of sysexits(3)

/// Runs a server on the calling (main) thread until a signal ends it. returns: the exit code, which
/// is 0 after SIGINT, SIGTERM and lame duck mode, 1 after a failed start, and 69 if the port's
/// device is gone. Before the latter two, the log has one fatal line that gives the reason.
/// `read_again`: reads flags and file again, for SIGHUP. `idle_notice`: as in config::command.
[[nodiscard]] int run_server(config::options options, const std::string& idle_notice,
                             std::function<config::command()> read_again);

}  // namespace wirebird::agent
