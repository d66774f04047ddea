#pragma once

#include <string_view>

/// What the programs agree on about the events that a node publishes for its storage engine.
namespace wirebird::protocol {

/// The SHUTDOWN event about an engine that is down has the node's ID with this suffix.
inline constexpr std::string_view engine_id_suffix = "_ENGINE";

/// The error of a trace entry `js` if the node has waited for the engine's steps in vain.
inline constexpr std::string_view engine_trace_missing = "The storage engine has not reported";

}  // namespace wirebird::protocol
