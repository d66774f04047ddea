// Servers, credentials, TLS files and contexts, by the rules of the other commands.
#pragma once

#include "perf/load/options.hh"
#include "perf/load/wire/wire.hh"

namespace wirebird::load {

/// Resolves `connect_words` with the environment and the context, and stores the servers and the
/// inbox prefix. returns: how connections log in. throws: std::runtime_error.
[[nodiscard]] wire::settings_source prepare_access(options& settings);

/// The same, and opens the wire with the result.
wire::settings_source open_access(options& settings);

/// Asks each port of --monitor, and stores the conditions. throws: std::runtime_error.
void read_conditions(options& settings);

}  // namespace wirebird::load
