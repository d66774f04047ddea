// One run of one mode against the server that the_wire() is configured for.
#pragma once

#include "perf/load/figures/report.hh"
#include "perf/load/options.hh"
#include "protocol/server_info.hh"

#include <optional>
#include <string>

namespace wirebird::load {

/// Gives the run a new key. The report names the server, and says so if it has stopped meanwhile.
/// throws: std::runtime_error if the run cannot begin.
[[nodiscard]] report run_once(options settings);

/// Connects once more. returns: what has become of a server that is gone or does not answer.
[[nodiscard]] std::optional<std::string> outage_of(const options&, const server_address&);

/// `reported`: may be null. returns: the program and, if the server tells it, its version, such as
/// "nats-server 2.15.1". It has the server's bytes.
[[nodiscard]] std::string program_of(const protocol::server_info&,
                                     const server_conditions* reported);

}  // namespace wirebird::load
