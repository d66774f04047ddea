#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/plane/leaf_settings.hh"

namespace wirebird::control {

/// Adds the members of `leaf` in /varz.
void add_leaf_options(json_text&, const leaf_settings&);

}  // namespace wirebird::control
