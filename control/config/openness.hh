#pragma once

#include "control/config/options.hh"

#include <string>

namespace wirebird::config {

/// Whether the next configuration admits or permits more than this one only because something is
/// missing in it: an include that is empty while a tool writes it, or on a full disk. A reload
/// never opens the server that way. returns: a sentence that says what to do; empty: it does not.
[[nodiscard]] std::string opened_by_absence(const options& now, const options& next);

}  // namespace wirebird::config
