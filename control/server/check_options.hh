#pragma once

#include "control/config/options.hh"
#include "dataplane/base/result.hh"

#include <string>
#include <vector>

namespace wirebird::agent {

/// For `-t`: finds what the parts of the server would refuse at the start on every machine, and
/// what the storage engine of this machine would. Looks up no name. Main thread. returns: the
/// warnings.
result<std::vector<std::string>> check_options(const config::options&);

}  // namespace wirebird::agent
