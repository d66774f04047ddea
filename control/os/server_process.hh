#pragma once

#include "dataplane/base/result.hh"

#include <string>
#include <vector>

#include <sys/types.h>

/// Finds the server that `--signal`, `wirebird reload` or `wirebird status` means.
namespace wirebird::agent {

/// returns: the Wirebird servers that run under this name, or else those that run the executable
/// `wirebird` under any name. Storage engines and real nats-servers are never among them.
[[nodiscard]] std::vector<pid_t> servers_of(const std::string& program);

/// `target`: a process ID, a file that contains one, or empty for the only one of servers_of().
/// The errors are in nats-server's words.
[[nodiscard]] result<pid_t> find_server(const std::string& program, const std::string& target);

}  // namespace wirebird::agent
