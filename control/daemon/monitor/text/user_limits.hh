#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/plane/snapshot.hh"

#include <cstddef>
#include <span>

namespace wirebird::control {

/// Adds the list `users`: each user of these connections with its open ones and its limit. The
/// users with the least room come first, and the list ends after `count_max` of them.
void add_limited_users(json_text&, const snapshot&,
                       std::span<const protocol::plane::connection_row* const> connections,
                       std::size_t count_max);

}  // namespace wirebird::control
