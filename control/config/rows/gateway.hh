#pragma once

#include "control/config/rows/option.hh"

#include <string>

/// Block `gateway`: connections to other clusters.
namespace wirebird::config {

/// Once file and flags are read: reports the errors of the block, and gives the cluster its name.
result<> settle_gateways(reading&);
/// Releases without gateways started with any block under `ignore_unsupported`. So with that
/// option an error turns gateways off, with a note. returns: whether it did.
bool drop_faulty_gateways(options&, const std::string& error);

}  // namespace wirebird::config
