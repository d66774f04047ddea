#pragma once

#include "dataplane/broker/connection/input/input_waits.hh"
#include "dataplane/broker/connection/input/rate_allowance.hh"
#include "dataplane/broker/connection/other_workers.hh"
#include "dataplane/broker/connection/output/output_context.hh"

#include <cstddef>

namespace wirebird::broker {

/// The flow control of one worker (dataplane/FLOW_CONTROL.md). It adds what the connections share
/// as publishers; a subscriber sees only the base. The broker owns it, on its worker's thread.
struct flow_control : output_context {
  using output_context::output_context;

  input_waits inputs{memory_use, timers};
  std::size_t input_drains = 0;  ///< connections that process their last input
  rate_allowance::table allowances;
  worker_progress* progress = nullptr;  ///< set before the first connection
};

}  // namespace wirebird::broker
