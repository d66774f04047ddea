#pragma once

#include "control/daemon/monitor/text/metrics_text.hh"
#include "control/daemon/plane/snapshot.hh"

namespace wirebird::control {

/// Appends the metrics that an earlier release offered under another name or in another form.
/// requires: `out` already has all current metrics.
void add_deprecated_metrics(metrics_text& out, const snapshot& from);

}  // namespace wirebird::control
