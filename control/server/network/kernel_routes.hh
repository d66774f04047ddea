#pragma once

#include "dataplane/base/static_route.hh"

#include <optional>
#include <span>
#include <string>
#include <vector>

namespace wirebird::agent {

/// One address of the own stack, on a device for which the kernel has an interface.
struct routed_address {
  std::string interface;
  ip_address address;
  bool is_shared = false;  ///< the kernel has the address, too
  std::uint32_t mtu = 0;
  std::optional<ip_address> gateway;  ///< what the stack uses where no route matches
  bool is_gateway_explicit = false;   ///< it then replaces the kernel's default routes
  std::span<const static_route> explicit_routes;
};

struct imported_routes {
  std::vector<static_route> routes;
  std::string warning;  ///< names the routes that the stack cannot follow; empty without any
};

/// Finds the routes that the kernel would use for packets from this address. An address that the
/// kernel does not share gets routes only if it lies in a network of the interface.
///
/// The prefixes of all tables and rules divide the addresses into ranges that the kernel treats
/// alike, and the kernel is asked for one address of each range. Policy rules, metrics, nexthop
/// objects and VRFs therefore need no code here. No packet is sent. Main thread, at the start.
[[nodiscard]] imported_routes import_kernel_routes(const routed_address&);

}  // namespace wirebird::agent
