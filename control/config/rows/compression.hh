#pragma once

#include "control/config/rows/reading.hh"
#include "protocol/route/compression.hh"

/// The option `compression` of routes, of the listener for leaf nodes, and of a remote.
namespace wirebird::config {

/// `when_true`: the mode for `true` and `on`. Earlier releases accepted any value, so an invalid
/// one is only logged and leaves `into` unchanged.
void read_compression(reading&, const entry&, protocol::compression_mode when_true,
                      protocol::compression_settings& into);
[[nodiscard]] value compression_value(const protocol::compression_settings&);

}  // namespace wirebird::config
