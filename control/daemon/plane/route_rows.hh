#pragma once

#include "protocol/plane/memory_layout.hh"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

namespace wirebird::control {

/// Adds the statistics of each data connection to its route, and removes its row. requires: rows in
/// the order of their ids. returns: the original rows of all confirmed connections with FLOW.
inline std::vector<protocol::plane::connection_row> merge_data_connections(
    std::vector<protocol::plane::connection_row>& rows) {
  using row = protocol::plane::connection_row;
  const auto is_data = [](const row& one) {
    return one.route_flow.route != 0 && one.route_flow.route != one.cid;
  };
  std::vector<row> connections;
  for (const row& each : rows)
    if (each.route_flow.is_confirmed != 0) connections.push_back(each);
  std::erase_if(rows, is_data);
  for (const row& part : connections) {
    const auto sum = std::ranges::lower_bound(rows, part.route_flow.route, {}, &row::cid);
    if (!is_data(part) || sum == rows.end() || sum->cid != part.route_flow.route) continue;
    sum->last_activity_ns = std::max(sum->last_activity_ns, part.last_activity_ns);
    sum->pending_bytes += part.pending_bytes;
    sum->in_msgs += part.in_msgs;
    sum->out_msgs += part.out_msgs;
    sum->in_bytes += part.in_bytes;
    sum->out_bytes += part.out_bytes;
    sum->route_flow.window_bytes += part.route_flow.window_bytes;
    sum->route_flow.window_waits += part.route_flow.window_waits;
    sum->route_flow.waits_sent += part.route_flow.waits_sent;
    sum->route_flow.waits_received += part.route_flow.waits_received;
    sum->route_flow.is_silent |= part.route_flow.is_silent;
  }
  std::ranges::sort(connections, {}, [](const row& one) {
    return std::pair(one.route_flow.route, one.route_flow.worker);
  });
  return connections;
}

/// returns: the part of the result above that belongs to one route.
inline std::span<const protocol::plane::connection_row> connections_of_route(
    std::span<const protocol::plane::connection_row> connections, std::uint64_t route) {
  return std::ranges::equal_range(connections, route, {},
                                  [](const auto& one) { return one.route_flow.route; });
}

}  // namespace wirebird::control
