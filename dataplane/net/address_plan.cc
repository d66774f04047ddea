#include "dataplane/net/address_plan.hh"

#include "dataplane/net/formats/ipv4_network.hh"
#include "dataplane/net/formats/ipv6.hh"
#include "dataplane/net/limits.hh"

#include <algorithm>
#include <bit>
#include <utility>

namespace wirebird::net {

namespace {

/// RFC 1122 3.3.2: the datagram that every host can take.
constexpr std::uint32_t mtu_min = 576;

std::uint8_t bits_of(const ip_address& address) noexcept {
  return address.is_v4() ? 32 : 128;
}

/// Of the 128, from the highest one on.
int common_bits(const ip_address& one, const ip_address& other) noexcept {
  for (int bits = 0; bits < 128; bits += 32)
    if (const std::uint32_t differ =
            load_be32(one.octets.data() + bits / 8) ^ load_be32(other.octets.data() + bits / 8))
      return bits + std::countl_zero(differ);
  return 128;
}

/// requires: both are of one family.
bool is_in(const interface_address& network, const ip_address& address) noexcept {
  if (address.is_v4())
    return ipv4_network(network.address.v4(), network.prefix_length).contains(address.v4());
  return common_bits(network.address, address) >= network.prefix_length;
}

/// Whether a host of `network` takes `address` for a single host's. requires: one family.
bool is_host_for(const interface_address& network, const ip_address& address) noexcept {
  if (!address.is_v4()) return is_ipv6_host(address);
  return ipv4_network(network.address.v4(), network.prefix_length).is_host(address.v4());
}

bool is_own_of_family(const local_address& one, const ip_address& like) noexcept {
  return one.announcer != announced_by::balancer && one.address.is_v4() == like.is_v4();
}

const char* fault_of_addresses(const address_plan& plan, std::uint32_t mtu) noexcept {
  static_assert(addresses_max == 16);
  if (plan.all().size() > addresses_max) return "a port has at most 16 addresses";
  for (const local_address& one : plan.all()) {
    if (one.prefix_length > bits_of(one.address)) return "a prefix is longer than its address";
    if (!is_host_for(one, one.address))
      return "the interface address must be one that a single host can have";
    if (plan.find(one.address) != &one) return "an address of the port is given twice";
    if (!one.address.is_v4() && mtu < ipv6_mtu_min) return "IPv6 needs an MTU of 1280 bytes";
  }
  for (const local_address& one : plan.all())
    if (!plan.source_for(one.address))
      return "a virtual address needs an address of our own of the same family";
  return nullptr;
}

/// An address with a full-length prefix has no network, so any gateway lies outside it.
bool can_be_gateway(const address_plan& plan, const ip_address& gateway) noexcept {
  if (plan.is_neighbour(gateway)) return true;
  const static_route* const route = plan.route_to(gateway);
  const auto has_no_network = [&gateway](const local_address& one) {
    return is_own_of_family(one, gateway) && one.prefix_length == bits_of(gateway);
  };
  return plan.is_other_host(gateway) && ((route != nullptr && route->kind == route_kind::on_link) ||
                                         std::ranges::any_of(plan.all(), has_no_network));
}

/// The networks of one group never overlap, so a binary search finds the one that matches.
std::pair<bool, int> group_of(const static_route& route) noexcept {
  return {route.network.address.is_v4(), -route.network.prefix_length};
}

std::vector<static_route> routing_table_of(const link_options& options) {
  std::vector<static_route> table = options.routes;
  for (const static_route& learned : options.learned_routes) {
    // A configured route does not hide the link of its own gateway.
    const auto overrides = [&learned](const static_route& own) {
      return is_subnet(learned.network, own.network) &&
             !(learned.kind == route_kind::on_link &&
               is_subnet({own.gateway, bits_of(own.gateway)}, learned.network));
    };
    if (std::ranges::none_of(options.routes, overrides))
      table.emplace_back(learned).is_learned = true;
  }
  const auto order = [](const static_route& route) {
    return std::pair(group_of(route), route.network.address.octets);
  };
  std::ranges::stable_sort(table, {}, order);
  table.erase(std::ranges::unique(table, {}, order).begin(), table.end());
  return table;
}

const static_route* longest_match(std::span<const static_route> table,
                                  const ip_address& to) noexcept {
  const auto octets_of = [](const static_route& route) { return route.network.address.octets; };
  for (auto group = table.begin(); group != table.end();) {
    const auto end = std::ranges::upper_bound(group, table.end(), group_of(*group), {}, group_of);
    if (group->network.address.is_v4() == to.is_v4()) {
      const auto behind = std::ranges::upper_bound(group, end, to.octets, {}, octets_of);
      if (behind != group && is_in(behind[-1].network, to)) return &behind[-1];
    }
    group = end;
  }
  return nullptr;
}

}  // namespace

const char* fault_of(const link_options& options) noexcept {
  const address_plan plan(options);
  if (const char* const fault = fault_of_addresses(plan, options.mtu)) return fault;
  for (const auto& gateway : {options.gateway, options.other_gateway}) {
    if (gateway && !plan.source_for(*gateway))
      return "a gateway needs an address of our own of the same family";
    if (gateway && !plan.is_other_host(*gateway))
      return "the gateway's address must be one that another single host can have";
  }
  for (const static_route& route : options.routes)
    if (!can_be_gateway(plan, route.gateway))
      return "the gateway of each route= must be another host in a network of its device";
  if (options.mtu < mtu_min || options.mtu > mtu_max)
    return "the MTU must be between 576 and 9216 bytes";
  return nullptr;
}

address_plan::address_plan(const link_options& options) : routes_(routing_table_of(options)) {
  ours_.push_back({options.address, options.is_shared ? announced_by::kernel : announced_by::us});
  for (const interface_address& one : options.more_addresses)
    ours_.push_back({one, announced_by::us});
  for (const ip_address& one : options.virtual_addresses)
    ours_.push_back({{one, bits_of(one)}, announced_by::balancer});
  for (const auto& gateway : {options.gateway, options.other_gateway})
    if (gateway) (gateway->is_v4() ? gateway_v4_ : gateway_v6_) = gateway;
}

const local_address* address_plan::find_own(const ip_address& address) const noexcept {
  const local_address* const found = find(address);
  return found != nullptr && found->announcer != announced_by::balancer ? found : nullptr;
}

bool address_plan::is_member_of(const ip_address& group) const noexcept {
  return std::ranges::any_of(ours_, [&group](const local_address& one) {
    return is_own_of_family(one, group) &&
           (group == all_nodes || group == solicited_node_of(one.address));
  });
}

[[gnu::flatten]] bool address_plan::is_other_host(const ip_address& address) const noexcept {
  bool has_family = false;
  for (const local_address& one : ours_) {
    if (!is_own_of_family(one, address)) continue;
    if (one.address == address || !is_host_for(one, address)) return false;
    has_family = true;
  }
  return has_family;
}

const local_address* address_plan::network_of(const ip_address& address) const noexcept {
  for (const local_address& one : ours_)
    if (is_own_of_family(one, address) && (is_in(one, address) || is_ipv6_link_local(address)))
      return &one;
  return nullptr;
}

bool address_plan::is_neighbour(const ip_address& address) const noexcept {
  return is_other_host(address) &&
         (network_of(address) != nullptr || address == gateway_for(address));
}

const static_route* address_plan::route_to(const ip_address& to) const noexcept {
  const static_route* const route = longest_match(routes_, to);
  if (route == nullptr) return nullptr;
  const auto is_closer = [&](const local_address& one) {
    return is_own_of_family(one, to) && is_in(one, to) &&
           one.prefix_length >= route->network.prefix_length;
  };
  return is_ipv6_link_local(to) || std::ranges::any_of(ours_, is_closer) ? nullptr : route;
}

const ip_address* address_plan::next_hop(const ip_address& destination,
                                         instant now) const noexcept {
  if (!is_other_host(destination)) return nullptr;
  if (const static_route* const route = route_to(destination)) {
    if (route->kind == route_kind::unreachable) return nullptr;
    return route->kind == route_kind::on_link ? &destination : &route->gateway;
  }
  if (network_of(destination) != nullptr) return &destination;
  if (const auto& gateway = gateway_for(destination)) return &*gateway;
  const advertised_router* const router = destination.is_v4() ? nullptr : routers_.best(now);
  return router != nullptr ? &router->address : nullptr;
}

std::optional<ip_address> address_plan::source_for(const ip_address& peer) const noexcept {
  if (const local_address* const near = network_of(peer)) return near->address;
  // RFC 6724 5, rules 2 and 8. A gateway of IPv4 says more than the bits of a peer.
  ip_address like = peer.is_v4() ? gateway_v4_.value_or(peer) : peer;
  if (const static_route* const route = route_to(peer);
      route != nullptr && route->kind == route_kind::gateway && !is_ipv6_link_local(route->gateway))
    like = route->gateway;
  const auto rank = [&like](const ip_address& ours) {
    return is_ipv6_link_local(ours) ? -1 : common_bits(ours, like);
  };
  if (const local_address* const near = network_of(like)) return near->address;
  std::optional<ip_address> best;
  for (const local_address& one : ours_)
    if (is_own_of_family(one, peer) && (!best || rank(one.address) > rank(*best)))
      best = one.address;
  return best;
}

bool address_plan::learns_router() const noexcept {
  return !gateway_v6_ && is_member_of(all_nodes);
}

}  // namespace wirebird::net
