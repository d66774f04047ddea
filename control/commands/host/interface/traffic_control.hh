#pragma once

#include "protocol/netlink.hh"

#include <cstdint>
#include <set>
#include <utility>

/// What `tc` configures: an interface's qdiscs, classes and filters.
namespace wirebird::commands::host {

/// Appends them in an order in which they can be created. The kernel's default qdiscs are left
/// out, and so are eBPF filters, whose programs end with the interface.
void save_traffic_control(const netlink::route_socket&, int index, netlink::link_messages& saved);

class traffic_control_restorer {
 public:
  traffic_control_restorer(const netlink::route_socket& kernel, int index);

  /// `saved`: the next message of save_traffic_control(). returns: errno, or 0.
  [[nodiscard]] int restore(netlink::link_message saved) const;

 private:
  const netlink::route_socket& kernel_;
  int index_;
  /// Parent and priority of the filters that the interface already had; they are not added twice.
  std::set<std::pair<std::uint32_t, std::uint32_t>> filters_;
};

}  // namespace wirebird::commands::host
