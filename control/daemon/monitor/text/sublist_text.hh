#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/plane/snapshot.hh"

#include <string_view>

namespace wirebird::control {

/// Adds the statistics of the subject table. `account`: empty for the whole server. requires: the
/// snapshot has the statistics of the cache, and of accounts if one is named.
void add_sublist_stats(json_text&, const snapshot&, std::string_view account);

}  // namespace wirebird::control
