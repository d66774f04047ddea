#pragma once

#include "control/common/json_text.hh"
#include "control/plane/snapshot.hh"

#include <cstdint>

namespace wirebird::control {

/// Adds the eight members that describe the subject table, for /subsz and /accountz.
void add_sublist_stats(json_text&, const snapshot&, std::uint64_t subscriptions);
/// The same for an account without subscriptions.
void add_no_sublist_stats(json_text&);

}  // namespace wirebird::control
