// The mode compare: measures running servers in alternating rounds. A single mode with --output is
// a comparison with one server and one load.
#pragma once

#include "perf/load/options.hh"
#include "perf/load/wire/wire.hh"

#include <functional>

namespace wirebird::load {

/// `prepare`: prepare_access(), or open_access() for a single mode. returns: whether all rows were
/// measured without a fault. After Ctrl-C, it presents what it has, and ends the process with 1.
/// throws: std::runtime_error.
[[nodiscard]] bool compare_servers(const options&,
                                   const std::function<wire::settings_source(options&)>& prepare);

}  // namespace wirebird::load
