#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include <sys/types.h>

namespace wirebird::agent {

/// Process IDs.
struct foreign_engines {
  std::string user;                    ///< of the store; empty if none was found
  std::vector<std::string> unchecked;  ///< their files have not answered in time
};

/// Looks for a nats-server that uses this store but was not started by Wirebird, and so holds no
/// lock. It shows by an open file of the store. An idle one has none, so the flags and the
/// configuration file of each nats-server that runs as root, as `owner` or as this process's user
/// are read as well. It waits about three seconds for files that do not answer.
[[nodiscard]] foreign_engines find_foreign_engines(const std::filesystem::path& store, uid_t owner);

}  // namespace wirebird::agent
