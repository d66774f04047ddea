#pragma once

#include "control/config/options.hh"

#include <string>

namespace wirebird::agent {

/// For `-t`: finds what the parts of the server would refuse at the start on every machine. Opens
/// nothing and looks up no name. Main thread. returns: the reason, or an empty text.
[[nodiscard]] std::string check_options(const config::options&);

}  // namespace wirebird::agent
