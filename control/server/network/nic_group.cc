#include "control/server/network/nic_group.hh"

#include <algorithm>
#include <tuple>
#include <utility>

namespace wirebird::agent {

namespace {

enum class path_to_peer : std::uint8_t { none, learned_router, gateway, route, direct, own };

path_to_peer path_from(const net::address_plan& plan, const ip_address& peer) {
  if (plan.find(peer) != nullptr) return path_to_peer::own;
  if (plan.is_neighbour(peer)) return path_to_peer::direct;
  if (const static_route* const route = plan.route_to(peer)) {
    if (route->kind == route_kind::unreachable || route->is_for_replies) return path_to_peer::none;
    const bool is_learned_default = route->is_learned && route->network.prefix_length == 0;
    return is_learned_default ? path_to_peer::learned_router : path_to_peer::route;
  }
  if (plan.next_hop(peer, {}) != nullptr) return path_to_peer::gateway;
  return !peer.is_v4() && plan.learns_router() ? path_to_peer::learned_router : path_to_peer::none;
}

/// Whether the plan has an address of this family, but neither a gateway nor a default route.
bool lacks_gateway(const net::address_plan& plan, bool is_v4) {
  const auto is_of_family = [is_v4](const interface_address& one) {
    return one.address.is_v4() == is_v4;
  };
  const auto is_default = [&](const static_route& route) {
    return is_of_family(route.network) && route.network.prefix_length == 0 &&
           route.kind != route_kind::unreachable;
  };
  return std::ranges::any_of(plan.all(), is_of_family) && !plan.default_gateways()[is_v4 ? 0 : 1] &&
         std::ranges::none_of(plan.routes(), is_default);
}

}  // namespace

std::string cause_of_missing_route(const net::link_options& link) {
  const net::address_plan plan(link);
  if (lacks_gateway(plan, true)) return "it has no IPv4 gateway: set one with --gateway";
  if (lacks_gateway(plan, false))
    return "it has no IPv6 gateway unless a router advertises itself: set one with --gateway";
  return "a route makes their destination unreachable: /netz lists the routes";
}

bool nic_group::has(const ip_address& address) const {
  return address == ip_address{} || net::address_plan(link).find(address) != nullptr;
}

bool nic_group::shares(const ip_address& address) const noexcept {
  return link.is_shared && (address == ip_address{} || address == link.address.address);
}

bool nic_group::dials_over_kernel(const ip_address& peer) const {
  return !worker::dials_over_port(net::address_plan(link), workers.front()->dials.prefers_kernel,
                                  peer, {});
}

bool nic_group::can_dial(const ip_address& peer) const {
  return path_from(net::address_plan(link), peer) != path_to_peer::none || dials_over_kernel(peer);
}

std::vector<std::size_t> workers_that_reach(std::span<const nic_group> nics, const ip_address& peer,
                                            worker::listener_kind kind) {
  std::vector<std::size_t> numbers;
  std::tuple best(path_to_peer::none, 0, false);
  for (const nic_group& nic : nics) {
    const net::address_plan plan(nic.link);
    const static_route* const route = plan.route_to(peer);
    const path_to_peer path = path_from(plan, peer);
    const bool is_routed = route != nullptr && path != path_to_peer::none;
    const std::tuple rank(path, is_routed ? route->network.prefix_length : 0,
                          nic.workers.front()->listeners.port(kind) != 0);
    if (rank < best) continue;
    if (std::exchange(best, rank) != rank) numbers.clear();
    for (const worker::worker* const one : nic.workers) numbers.push_back(one->number);
  }
  return numbers;
}

}  // namespace wirebird::agent
