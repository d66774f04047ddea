#pragma once

#include "control/daemon/monitor/streams/sample.hh"
#include "control/daemon/monitor/text/metrics_text.hh"

#include <cstddef>

namespace wirebird::control::streams {

/// At most `named_max` streams, and as many consumers, get series of their own.
void add_metrics(metrics_text&, const sample&, std::size_t named_max);

}  // namespace wirebird::control::streams
