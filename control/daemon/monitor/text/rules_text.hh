#pragma once

#include "control/common/json_text.hh"
#include "protocol/route/info.hh"

#include <string_view>

namespace wirebird::control {

/// Adds the permissions of a route, unless there are none.
void add_rules(json_text&, std::string_view key, const protocol::subject_rules&);

}  // namespace wirebird::control
