#pragma once

#include <string>
#include <string_view>

namespace wirebird::config {

/// What `--help` prints: the commands, then nats-server's flags in its order with ours between.
[[nodiscard]] std::string usage(std::string_view program);

}  // namespace wirebird::config
