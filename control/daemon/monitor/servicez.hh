#pragma once

#include "control/daemon/monitor/text/metrics_text.hh"
#include "control/daemon/plane/snapshot.hh"

namespace wirebird::control {

/// Adds the metrics of the catalogue and the gateway, where they run. Any thread.
void add_service_metrics(metrics_text&, const snapshot&);

}  // namespace wirebird::control
