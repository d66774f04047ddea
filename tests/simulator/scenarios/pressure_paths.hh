#pragma once

#include "dataplane/broker/options.hh"
#include "tests/simulator/options.hh"

#include <string>
#include <vector>

/// The paths along which back-pressure works.
namespace wirebird::simulator {

inline void small_backlogs(broker::options& rules) {
  rules.max_pending = std::uint64_t{2} << 20U;
  rules.route.connections_max = 1;
}

/// Publishers use the first node, and subscribers the last one.
inline std::vector<node_options> nodes_for(const std::string& path) {
  std::vector<node_options> nodes{{.workers = path == "worker" ? 1U : 2U}};
  if (path == "route" || path == "route_and_leaf") nodes.push_back({.workers = 2});
  if (path == "leaf" || path == "route_and_leaf") nodes.push_back({.cluster = 1, .hub = 0});
  if (path == "hub") nodes = {{.workers = 2, .cluster = 1, .hub = 0}, {.workers = 2}};
  if (path == "two_leaves")
    nodes = {{.cluster = 1, .hub = 0}, {.workers = 2}, {.cluster = 2, .hub = 0}};
  if (path == "gateway")
    nodes = {{.workers = 2, .has_gateways = true}, {.cluster = 1, .has_gateways = true}};
  for (node_options& each : nodes) each.configure = small_backlogs;
  return nodes;
}

}  // namespace wirebird::simulator
