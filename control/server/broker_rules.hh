#pragma once

#include "control/config/options.hh"
#include "dataplane/broker/options.hh"

namespace wirebird::agent {

/// The options of the brokers, taken from a snapshot of the configuration. `previous`: those in
/// use, whose accounts keep their ids; null at the start.
[[nodiscard]] broker::options rules_of(const config::options&,
                                       const broker::options* previous = nullptr);

/// returns: the present value for broker::options::wall_clock_offset.
[[nodiscard]] duration read_wall_clock_offset();

}  // namespace wirebird::agent
