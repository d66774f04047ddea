#pragma once

#include "dataplane/base/result.hh"

#include <string>

#include <sys/types.h>

/// Finds the server that `--signal`, `wirebird reload` or `wirebird status` means.
namespace wirebird::agent {

/// `target`: a process ID, a file that contains one, or empty for the only Wirebird server that
/// runs as `program`. The errors are in nats-server's words.
[[nodiscard]] result<pid_t> find_server(const std::string& program, const std::string& target);

}  // namespace wirebird::agent
