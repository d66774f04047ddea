#pragma once

#include "protocol/plane/settings.hh"

#include <cstdint>
#include <string>

namespace wirebird::control {

/// The storage engine, as wirebird sees it.
struct engine_settings {
  bool is_on = false;
  std::string version;
  std::string id;  ///< its server ID; empty while it is not ready
  std::string domain;
  std::uint64_t restarts = 0;
  bool is_disk_full = false;
  /// This server's name among other servers if the engine has taken the configured one; else empty.
  std::string peer_name;

  [[nodiscard]] static engine_settings parse(const std::string& json) {
    namespace keys = protocol::plane::keys;
    engine_settings made;
    protocol::plane::read_settings(
        json,
        {keys::engine_version.into(made.version), keys::engine_id.into(made.id),
         keys::engine_restarts.into(made.restarts), keys::peer_name.into(made.peer_name),
         keys::engine_domain.into(made.domain), keys::engine_disk_full.into(made.is_disk_full)});
    made.is_on = !made.version.empty();
    return made;
  }
};

}  // namespace wirebird::control
