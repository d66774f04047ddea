#pragma once

#include <string>

namespace wirebird::agent {

/// Carries out `--signal COMMAND[=PID]`: sends a signal to a running server. PID is a process id or
/// a file that contains one; without it, the server must be the only one of its name. Commands:
/// stop, quit, term, reload, reopen, ldm. returns: one sentence on why it failed, in nats-server's
/// words, or an empty text.
[[nodiscard]] std::string send_signal(const std::string& program, const std::string& request);

}  // namespace wirebird::agent
