#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/static_route.hh"
#include "dataplane/base/time.hh"
#include "dataplane/net/router_list.hh"

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace wirebird::net {

/// Any address may be of either family.
struct link_options {
  interface_address address;          ///< ours, and the network that needs no gateway
  std::optional<ip_address> gateway;  ///< next hop for everything else of its family
  std::uint32_t mtu = 1500;           ///< bytes of IP packet; the port's limit also holds
  /// The kernel has `address`, too, at the same interface: it answers ARP and defends it.
  bool is_shared = false;
  std::vector<interface_address> more_addresses{};
  std::optional<ip_address> other_gateway{};  ///< of the other family
  /// Of a load balancer that passes its packets on unchanged (direct server return).
  std::vector<ip_address> virtual_addresses{};
  std::vector<static_route> routes{};  ///< from the configuration
  /// From the kernel or a DHCP lease. Those that lie within one of `routes` are ignored.
  std::vector<static_route> learned_routes{};
};

/// returns: one sentence on why a link cannot be had with these, for the operator; null when it
/// can.
[[nodiscard]] const char* fault_of(const link_options&) noexcept;

/// Which party tells the link's other hosts where an address is.
enum class announced_by : std::uint8_t { us, kernel, balancer };

struct local_address : interface_address {
  announced_by announcer = announced_by::us;
};

/// Our addresses, and the way to all others. A question takes time in proportion to the
/// addresses and to the prefix lengths of the routes. One worker; all() never changes, so any
/// thread may read it.
class address_plan {
 public:
  explicit address_plan(const link_options&);

  [[nodiscard]] std::span<const local_address> all() const noexcept { return ours_; }
  /// returns: null when packets to the address are not for us.
  [[nodiscard]] const local_address* find(const ip_address& address) const noexcept {
    for (const local_address& one : ours_)
      if (one.address == address) return &one;
    return nullptr;
  }
  /// The same without the addresses of balancers.
  [[nodiscard]] const local_address* find_own(const ip_address&) const noexcept;
  /// Whether packets to this IPv6 group are for us.
  [[nodiscard]] bool is_member_of(const ip_address& group) const noexcept;
  /// Whether another single host can have the address (RFC 1122 3.2.1.3).
  [[nodiscard]] bool is_other_host(const ip_address&) const noexcept;
  /// Whether it is another host in one of our networks, or the default gateway.
  [[nodiscard]] bool is_neighbour(const ip_address&) const noexcept;

  [[nodiscard]] std::span<const static_route> routes() const noexcept { return routes_; }
  /// Of IPv4 and of IPv6, without a router that has advertised itself.
  [[nodiscard]] std::array<std::optional<ip_address>, 2> default_gateways() const noexcept {
    return {gateway_v4_, gateway_v6_};
  }
  /// returns: the static route with the longest matching prefix; null if there is none, or if one
  /// of our networks matches at least as well.
  [[nodiscard]] const static_route* route_to(const ip_address&) const noexcept;
  /// returns: `destination` or a gateway, valid until the next call; null without a route.
  [[nodiscard]] const ip_address* next_hop(const ip_address& destination,
                                           instant now) const noexcept;
  /// Grows whenever next_hop() may give other results, except by the passing of time.
  [[nodiscard]] std::uint64_t version() const noexcept { return routers_.version(); }
  /// returns: when the next route expires.
  [[nodiscard]] instant routes_valid_until(instant now) const noexcept {
    const advertised_router* const router = routers_.best(now);
    return router != nullptr ? router->until : never;
  }
  /// Our address in the network of the peer, else in that of its gateway, else the most similar one
  /// of its family; never a balancer's.
  [[nodiscard]] std::optional<ip_address> source_for(const ip_address& peer) const noexcept;

  /// Whether the gateway of IPv6 has to come from router advertisements.
  [[nodiscard]] bool learns_router() const noexcept;
  [[nodiscard]] router_list& routers() noexcept { return routers_; }
  [[nodiscard]] const router_list& routers() const noexcept { return routers_; }

 private:
  [[nodiscard]] const local_address* network_of(const ip_address&) const noexcept;
  [[nodiscard]] const std::optional<ip_address>& gateway_for(const ip_address& to) const noexcept {
    return to.is_v4() ? gateway_v4_ : gateway_v6_;
  }

  std::vector<local_address> ours_;
  std::vector<static_route> routes_;  ///< by family, the longest prefix first, then by address
  std::optional<ip_address> gateway_v4_;
  std::optional<ip_address> gateway_v6_;
  router_list routers_;
};

}  // namespace wirebird::net
