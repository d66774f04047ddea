#pragma once

#include "control/daemon/monitor/text/metrics_text.hh"

#include <string_view>

namespace wirebird::control {

/// Adds the samples of the shared memory's section `nic`. Any thread.
void add_nic_metrics(metrics_text&, std::string_view section);

}  // namespace wirebird::control
