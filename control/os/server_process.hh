#pragma once

#include "dataplane/base/result.hh"

#include <string>
#include <vector>

#include <sys/types.h>

/// Finds the server that `--signal`, `wirebird reload` or `wirebird status` means.
namespace wirebird::agent {

/// returns: the other processes that run a program of this name, without storage engines.
[[nodiscard]] std::vector<pid_t> servers_named(const std::string& program);

/// `target`: a process ID, a file that contains one, or empty for the only server of that name.
/// The errors are in nats-server's words.
[[nodiscard]] result<pid_t> find_server(const std::string& program, std::string target);

}  // namespace wirebird::agent
