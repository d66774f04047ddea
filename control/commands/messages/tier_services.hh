#pragma once

#include "control/commands/connect/options.hh"

#include <string>
#include <vector>

#include <boost/json/value.hpp>

namespace wirebird::commands {

/// An object: an instance of /servicez with the `name`, `kind` and `account` of its service.
/// `should_answer` is true if an instance of that service has answered a request.
using instance_row = boost::json::value;

/// Reads /servicez at this monitoring port. Only an instance's own node measures its responses, so
/// it also asks the other Wirebird nodes that /tierz shows. `name`: of a service; empty: all.
/// throws: failure.
[[nodiscard]] std::vector<instance_row> services_of_tier(const connect_options&,
                                                         const std::string& monitor,
                                                         const std::string& name);

}  // namespace wirebird::commands
