#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace wirebird::control {

/// The state of one DNS name or registry in which discovery looks for servers.
struct discovery_source {
  std::uint64_t servers = 0;  ///< that it listed last
  std::string error;          ///< empty: its last query succeeded
};

/// By the name that the log uses.
using discovery_view = std::map<std::string, discovery_source>;

}  // namespace wirebird::control
