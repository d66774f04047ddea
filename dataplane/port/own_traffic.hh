#pragma once

#include "dataplane/base/address.hh"
#include "dataplane/base/static_route.hh"

#include <algorithm>
#include <optional>
#include <vector>

namespace wirebird::port {

/// Which received packets are ours where the kernel uses the same device and gets all others. Both
/// get ARP, neighbour discovery to groups, and fragments of TCP that show no port.
struct own_traffic {
  interface_address address;  ///< of IPv4 where it is shared
  /// The kernel has the address, too. Then ours are the TCP segments to our ports and the ICMP
  /// errors about segments from them; else every packet to the address.
  bool is_shared = false;
  std::optional<ip_address> gateway;         ///< for the kernel, where we make its interface
  std::vector<ip_address> more_addresses{};  ///< every packet to them is ours
  /// `address` comes from DHCP, so it is unknown while the port opens, and replies are ours.
  bool is_leased = false;
  std::vector<static_route> routes{};  ///< for the kernel, like `gateway`

  /// The addresses that the kernel does not have.
  [[nodiscard]] std::vector<ip_address> unshared() const {
    std::vector<ip_address> all = more_addresses;
    if (!is_shared) all.push_back(address.address);
    return all;
  }
  [[nodiscard]] bool has_ipv6() const {
    return !std::ranges::all_of(unshared(), &ip_address::is_v4);
  }
};

}  // namespace wirebird::port
