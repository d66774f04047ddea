#pragma once

#include "control/keeper/engine_setup.hh"
#include "dataplane/engine/engine_gate.hh"

#include <string>
#include <string_view>

namespace wirebird::agent {

/// Reads keeper_report::single_replicas of the engine with this name.
[[nodiscard]] engine::single_replica_list read_single_replicas(const std::string& report,
                                                               std::string_view engine_name,
                                                               const engine_setup&);

}  // namespace wirebird::agent
