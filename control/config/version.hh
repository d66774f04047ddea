#pragma once

#include <string>
#include <string_view>

namespace wirebird::config {

/// Our own version, as INFO and the log show it under the key `wirebird`.
inline constexpr std::string_view wirebird_version = WIREBIRD_VERSION;
/// The version of nats-server that we report unless `reported_version` names another: clients
/// choose features by it.
inline constexpr std::string_view nats_version = "2.15.1";

/// What `--version` prints. Under the name nats-server the line is that server's, since tools parse
/// it.
[[nodiscard]] inline std::string version_line(std::string_view program, std::string_view commit) {
  if (program == "nats-server") return "nats-server: v" + std::string(nats_version);
  return std::string(program) + ": v" + std::string(wirebird_version) + " (nats-server " +
         std::string(nats_version) + ") commit " + std::string(commit);
}

}  // namespace wirebird::config
