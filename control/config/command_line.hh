#pragma once

#include "control/config/file/file_reader.hh"
#include "control/config/options.hh"
#include "dataplane/base/result.hh"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::config {

/// What the command line asks for: a server to run, a signal to send to one, or something to print
/// and an exit code.
struct command {
  std::optional<options> run;
  std::string signal;  ///< `COMMAND[=PID]`; empty: none
  int exit_code = 0;
  std::string out;    ///< for stdout
  std::string error;  ///< for stderr
  std::string fault =
      {};  ///< `error` without the program's name, where a file or its values are wrong
  std::string idle_notice = {};  ///< for the log: why `idle` defaults to `sleep`; else empty
};

/// What `-t` checks beyond this module. It fails if a start would. returns: the warnings.
using further_check = result<std::vector<std::string>> (*)(const options&);

/// returns: why `idle` should default to `sleep` for a server with these options, or an empty text.
/// It is also called if `idle` is written, and its result then has no effect.
using sleep_advice = std::function<std::string(const options&)>;

enum class occasion : std::uint8_t { start, reload };

/// Reads flags and the configuration file they name. Texts are nats-server 2.9.10's. A bad flag
/// gives the exit code 2; a bad file or values that make no sense together give 1. Main thread,
/// before anything else; allocates. `commit` is for --version.
[[nodiscard]] command read_command_line(int argc, const char* const* argv,
                                        const sources& = system_sources(), further_check = nullptr,
                                        std::string_view commit = "unknown",
                                        const sleep_advice& = {}, occasion = occasion::start);

}  // namespace wirebird::config
