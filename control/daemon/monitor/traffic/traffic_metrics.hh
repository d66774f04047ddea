#pragma once

#include "control/daemon/monitor/text/metrics_text.hh"
#include "control/daemon/plane/snapshot.hh"

#include <cstddef>

namespace wirebird::control {

/// Adds the rates of the `top` busiest subjects, publishers and subscribers, and of as many
/// subjects without a subscriber. One more series in each metric has the rest, so each sums to the
/// server's rate. The label `user` is empty unless `with_auth`. requires: rows_wanted had
/// `traffic`.
void add_traffic_metrics(metrics_text&, const snapshot&, std::size_t top, bool with_auth);

}  // namespace wirebird::control
