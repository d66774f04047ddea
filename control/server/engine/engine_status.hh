#pragma once

#include <cstdint>
#include <string>

namespace wirebird::agent {

/// What wirebird-control needs to know of the storage engine.
struct engine_status {
  std::string version;  ///< empty: there is no engine
  std::string id;       ///< its server ID; empty while it is not ready
  std::uint64_t restarts = 0;
  bool is_disk_full = false;
  /// Raft knows a member by its server name, so a clustered engine takes the configured one, and
  /// other servers know Wirebird by this one. Empty for a standalone engine.
  std::string peer_name;

  [[nodiscard]] bool operator==(const engine_status&) const = default;
};

}  // namespace wirebird::agent
