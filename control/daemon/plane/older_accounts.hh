#pragma once

#include "control/daemon/plane/snapshot.hh"

namespace wirebird::control {

/// An older wirebird has no sections for accounts, and only one account besides the
/// system account. This fills in the snapshot's accounts from its settings, rows and counters.
void add_older_accounts(snapshot&);

}  // namespace wirebird::control
