// The settings of a server that decide its speed, as far as its monitoring port tells them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace wirebird::load {

/// The texts are short and printable. What the server does not tell is empty or 0.
struct server_conditions {
  std::string server_id{};
  std::string wirebird_version{};
  std::uint64_t workers = 0;  ///< of Wirebird, or the GOMAXPROCS of nats-server
  std::string idle{};
  std::string sync_interval{};  ///< `always` or a duration; empty if Wirebird decides when to sync
  /// Whether JetStream acknowledges a message only after it is on the disk.
  std::optional<bool> is_durable{};
};

/// Takes the bodies of the two endpoints. returns: nothing unless `varz` is that of a NATS server.
[[nodiscard]] std::optional<server_conditions> conditions_in(std::string_view varz,
                                                             std::string_view jsz);

/// returns: null if none belongs to this server.
[[nodiscard]] const server_conditions* conditions_of(std::string_view server_id,
                                                     std::span<const server_conditions> all);

}  // namespace wirebird::load
