#pragma once

#include <filesystem>
#include <string>

#include <sys/types.h>

namespace wirebird::agent {

/// Looks for a nats-server that uses this store but was not started by Wirebird, and so holds no
/// lock. It shows by an open file of the store. An idle one has none, so the flags and the
/// configuration file of each nats-server that runs as root, as `owner` or as this process's user
/// are read as well. returns: its process ID, or an empty text.
[[nodiscard]] std::string foreign_engine(const std::filesystem::path& store, uid_t owner);

}  // namespace wirebird::agent
