#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/plane/snapshot.hh"

/// Members that /varz and the messages of the system account have in common.
namespace wirebird::control {

/// Adds the slow consumers by kind of connection. `if_any`: only if there was one.
void add_slow_consumer_stats(json_text&, const snapshot&, bool if_any);
/// The same for connections that did not answer PINGs.
void add_stale_connection_stats(json_text&, const snapshot&, bool if_any);

}  // namespace wirebird::control
