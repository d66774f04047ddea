#pragma once

#include "control/daemon/plane/snapshot.hh"

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

namespace wirebird::control {

/// returns: for each kind of link, the number of open ones that have refused interest of their
/// peer.
[[nodiscard]] inline auto links_with_refused_interest(const snapshot& from) {
  using record = protocol::plane::worker_record;
  const auto count = [&from](std::string_view kind, std::uint64_t record::*field) {
    std::uint64_t sum = 0;
    for (const record& each : from.workers) sum += each.*field;
    return std::pair(kind, sum);
  };
  return std::array{
      count("route", &record::refusing_routes), count("gateway", &record::refusing_gateways),
      count("leaf", &record::refusing_leaves), count("engine", &record::refusing_engine_links)};
}

}  // namespace wirebird::control
