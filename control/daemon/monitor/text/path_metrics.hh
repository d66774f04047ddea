#pragma once

#include "control/daemon/monitor/text/metrics_text.hh"
#include "protocol/plane/memory_layout.hh"

#include <cstdint>
#include <span>

namespace wirebird::control {

/// Adds the TCP figures of the `wanted` connections with the most packet loss, 1,024 at most,
/// labelled by `cid`. Among equals the oldest come first, so their series last. Any thread.
void add_path_metrics(metrics_text&, std::span<const protocol::plane::connection_row>,
                      std::uint64_t wanted);

}  // namespace wirebird::control
