#include "control/server/network/nic_group.hh"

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

}  // namespace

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
