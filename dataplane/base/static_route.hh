#pragma once

#include "dataplane/base/address.hh"

#include <cstddef>
#include <cstdint>

namespace wirebird {

enum class route_kind : std::uint8_t {
  gateway,      ///< packets go to the route's gateway
  on_link,      ///< packets go directly to their destination
  unreachable,  ///< packets are dropped
};

/// Where packets to `network` go.
struct static_route {
  interface_address network;
  ip_address gateway;  ///< of the network's family; unspecified for the other kinds
  route_kind kind = route_kind::gateway;
  /// The kernel opens its connections to this network through another interface, so the route is
  /// no reason to dial through the NIC.
  bool is_for_replies = false;
  bool is_learned = false;  ///< from the kernel or a DHCP lease; set by the stack
};

/// The `route=` parameters of one device.
inline constexpr std::size_t static_routes_max = 64;

/// The address without the bits behind its prefix.
[[nodiscard]] inline ip_address network_address(const interface_address& of) noexcept {
  ip_address network = of.address;
  for (unsigned bit = of.prefix_length + (network.is_v4() ? 96U : 0U); bit < 128; ++bit)
    network.octets[bit / 8] &= static_cast<std::uint8_t>(~(0x80U >> bit % 8));
  return network;
}

/// Whether every address of the network `inner` is in the network `outer`.
[[nodiscard]] inline bool is_subnet(const interface_address& inner,
                                    const interface_address& outer) noexcept {
  return inner.address.is_v4() == outer.address.is_v4() &&
         inner.prefix_length >= outer.prefix_length &&
         network_address({inner.address, outer.prefix_length}) == network_address(outer);
}

}  // namespace wirebird
