#pragma once

#include "control/commands/connect/settings.hh"

#include <string>

/// The contexts of the `nats` CLI (NATS ADR-21), which these commands read and never write.
/// Errors are thrown; they name the file and never quote it.
namespace wirebird::commands {

/// returns: the name that `nats context select` has stored; empty if there is none.
[[nodiscard]] std::string selected_context();

/// `name`: of a context, or the path of its file if it contains a slash. Its URLs are read only if
/// the caller `needs_servers`, so that a malformed one can be overridden.
[[nodiscard]] connect_settings read_context(const std::string& name, bool needs_servers);

}  // namespace wirebird::commands
