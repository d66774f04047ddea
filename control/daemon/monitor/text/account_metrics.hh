#pragma once

#include "control/daemon/monitor/text/metrics_text.hh"
#include "control/daemon/plane/snapshot.hh"

#include <cstdint>

namespace wirebird::control {

/// Adds the metrics with the label `account`. The first `accounts_max` accounts have series of
/// their own, and all others share one. Accounts keep their order until the server ends, so no
/// counter falls. requires: the snapshot has the statistics of accounts.
void add_account_metrics(metrics_text&, const snapshot&, std::uint64_t accounts_max);

}  // namespace wirebird::control
