#pragma once

#include "protocol/netlink.hh"

#include <map>

/// The routes and nexthop objects that the kernel deletes together with an interface.
namespace wirebird::commands::host {

/// Appends them in an order in which they can be created.
void save_routes(const netlink::route_socket&, int index, netlink::link_messages& saved);

class route_restorer {
 public:
  route_restorer(const netlink::route_socket& kernel, int index)
      : kernel_(kernel), indexes_{{0, index}} {}

  /// `saved`: the next message of save_routes(). returns: errno, or 0.
  [[nodiscard]] int restore(const netlink::link_message& saved);

 private:
  void find_again(const netlink::link_message& link);
  void wait_for_carrier();
  [[nodiscard]] int restore_route(const netlink::link_message&) const;
  [[nodiscard]] int restore_group(const netlink::link_message&) const;

  const netlink::route_socket& kernel_;
  /// New indexes of interfaces by their old ones. The saved interface had index 0.
  std::map<int, int> indexes_;
  bool has_waited_ = false;
};

}  // namespace wirebird::commands::host
