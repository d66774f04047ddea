#pragma once

#include <array>
#include <string>
#include <string_view>

namespace wirebird::config {

/// Commands beside the flags, which another program runs. nats-server has none with such a name.
inline constexpr auto client_commands =
    std::to_array<std::string_view>({"pub", "sub", "req", "reply", "register", "services", "top",
                                     "trace", "bundle", "lb", "bench", "host"});
/// The longer names that the `nats` CLI has for some of them.
inline constexpr auto client_command_aliases =
    std::to_array<std::string_view>({"publish", "subscribe", "request"});

/// What `--help` prints: nats-server's flags in its order and spelling, and ours between them.
[[nodiscard]] std::string usage(std::string_view program);

}  // namespace wirebird::config
