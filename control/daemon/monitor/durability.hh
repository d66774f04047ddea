#pragma once

#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/text/metrics_text.hh"

#include <string_view>

#include <boost/json/object.hpp>

/// Shows when the storage engine's data reaches the disk.
namespace wirebird::control {

/// Of the values of dataplane/engine/commit/statistics.hh among a worker's counters.
inline constexpr std::string_view commit_statistics_prefix = "commit.";

/// `config`: the engine's JetStream configuration, as JSZ and VARZ show it.
[[nodiscard]] boost::json::object describe_durability(const snapshot&,
                                                      const boost::json::value& config);
/// Adds nothing if there is no engine.
void add_durability_metrics(metrics_text&, const snapshot&, const engine_query& varz);

}  // namespace wirebird::control
