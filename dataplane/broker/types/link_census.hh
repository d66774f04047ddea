#pragma once

#include "dataplane/broker/types/link_class.hh"

#include <cstddef>

namespace wirebird::broker {

/// The number of one worker's connections to other servers, by their kind.
struct link_census {
  std::size_t routes_and_gateways = 0;  ///< with data connections
  std::size_t leaves = 0;               ///< accepted and dialled
  std::size_t engine = 0;

  [[nodiscard]] std::size_t& of(link_class link) noexcept {
    if (is_leaf_connection(link)) return leaves;
    return link == link_class::inner ? engine : routes_and_gateways;
  }
  [[nodiscard]] std::size_t total() const noexcept { return routes_and_gateways + leaves + engine; }
};

/// The number of one worker's open links on which interest is missing, by their kind.
struct refusing_links {
  std::size_t routes = 0;
  std::size_t gateways = 0;
  std::size_t leaves = 0;
  std::size_t engine = 0;

  [[nodiscard]] std::size_t& of(link_class link) noexcept {
    if (is_leaf_connection(link)) return leaves;
    if (link == link_class::inner) return engine;
    return link == link_class::gateway ? gateways : routes;
  }
};

}  // namespace wirebird::broker
