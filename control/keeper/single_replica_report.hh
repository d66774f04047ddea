#pragma once

#include "control/keeper/account_requests.hh"

#include <filesystem>
#include <string>

namespace wirebird::agent {

/// returns: the text of keeper_report::single_replicas.
[[nodiscard]] std::string describe_single_replicas(const engine_access&,
                                                   const std::filesystem::path& store);

}  // namespace wirebird::agent
