#pragma once

#include "control/config/rows/reading.hh"

#include <optional>
#include <string>
#include <string_view>

/// Fields that the blocks for links to other servers have in common.
namespace wirebird::config {

/// `kind`: what the error calls the URL, such as `route`. returns: nothing after an error.
[[nodiscard]] std::optional<route_url> read_link_url(reading&, const position&, std::string written,
                                                     std::string_view kind);
[[nodiscard]] bool is_same_url(const route_url&, const route_url&);
/// Reads `connect_backoff`: a duration, or `true`, which is nats-server's 30 seconds.
void read_link_backoff(reading&, const entry&, duration& longest);

}  // namespace wirebird::config
