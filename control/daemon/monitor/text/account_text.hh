#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/plane/snapshot.hh"

#include <cstdint>
#include <string_view>

namespace wirebird::control {

/// Adds an object with these figures.
void add_traffic(json_text&, std::string_view key, std::uint64_t messages, std::uint64_t bytes);

/// Adds the members that describe an account in statistics and events.
void add_account(json_text&, std::string_view name, const account_statistics&);

}  // namespace wirebird::control
