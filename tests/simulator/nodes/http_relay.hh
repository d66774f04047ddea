#pragma once

#include "tests/simulator/simulation.hh"

namespace wirebird::simulator {

/// Opens the monitoring port of a node with one worker. The real relay passes connections to a
/// stand-in for wirebird-control, which answers each GET: `/healthz` briefly, others with 32 KiB.
void serve_monitoring(simulation&, node&);

}  // namespace wirebird::simulator
