#include "dataplane/worker/dialers.hh"

#include "dataplane/sockets/kernel_route.hh"

namespace wirebird::worker {

bool dials_over_port(const net::address_plan& port, bool prefers_kernel, const ip_address& to,
                     instant now) noexcept {
  if (port.find(to) != nullptr || port.is_neighbour(to)) return true;
  const sockets::kernel_route route = sockets::find_kernel_route(to);
  if (route != sockets::kernel_route::through_router) return route == sockets::kernel_route::none;
  if (const static_route* const own = port.route_to(to); own != nullptr && own->is_for_replies)
    return false;
  // The choice must not depend on whether a router advertisement has arrived yet.
  const bool has_router =
      port.next_hop(to, now) != nullptr || (!to.is_v4() && port.learns_router());
  return has_router && !prefers_kernel;
}

bool dialers::dial(std::uint64_t number, const endpoint& to, duration timeout,
                   stream::dial_user& user, instant now) {
  if (over_port && dials_over_port(*port_addresses, prefers_kernel, to.address, now))
    return over_port->dial(number, to, timeout, user, now);
  return over_sockets && over_sockets->dial(number, to, timeout, user, now);
}

}  // namespace wirebird::worker
