#pragma once

#include "control/config/options.hh"
#include "dataplane/base/result.hh"

namespace wirebird::config {

/// Fills options::nics, and checks the addresses and gateways of each device.
result<> settle_nics(options&);

}  // namespace wirebird::config
