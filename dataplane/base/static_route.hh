#pragma once

#include "dataplane/base/address.hh"

#include <cstddef>

namespace wirebird {

/// Packets to `network` go to `gateway`, which has the same address family.
struct static_route {
  interface_address network;
  ip_address gateway;
};

/// Of one device. Each connection searches the routes once a second.
inline constexpr std::size_t static_routes_max = 64;

/// The address without the bits behind its prefix.
[[nodiscard]] inline ip_address network_address(const interface_address& of) noexcept {
  ip_address network = of.address;
  for (unsigned bit = of.prefix_length + (network.is_v4() ? 96U : 0U); bit < 128; ++bit)
    network.octets[bit / 8] &= static_cast<std::uint8_t>(~(0x80U >> bit % 8));
  return network;
}

}  // namespace wirebird
