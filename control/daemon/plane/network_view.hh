#pragma once

#include "protocol/plane/network_layout.hh"

#include <cstddef>
#include <vector>

namespace wirebird::control {

class memory_view;

/// One NIC, with the rows of all its workers.
struct device_view {
  protocol::plane::device_row device{};  ///< its numbers of connections are sums
  std::size_t workers = 0;
  std::vector<protocol::plane::network_entry> gateways{};
  /// Addresses, routes and neighbours. A neighbour appears once for each worker that knows it.
  std::vector<protocol::plane::network_entry> entries{};
};

/// A copy of the sections of protocol/plane/network_layout.hh.
struct network_view {
  std::vector<device_view> devices;
  std::vector<protocol::plane::lossy_client_row> lossy_clients;  ///< the worst first

  /// `with_lists`: the last refresh has asked for device_view::entries.
  [[nodiscard]] static network_view read(const memory_view&, bool with_lists);
};

}  // namespace wirebird::control
