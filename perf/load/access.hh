// Servers, credentials, TLS files and contexts, by the rules of the other commands.
#pragma once

#include "perf/load/options.hh"

namespace wirebird::load {

/// Resolves `connect_words` with the environment and the context, and stores the servers and the
/// inbox prefix. Opens the wire and sets how its connections log in. throws: std::runtime_error.
void open_access(options& settings);

}  // namespace wirebird::load
