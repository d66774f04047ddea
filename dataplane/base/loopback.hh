#pragma once

#include "dataplane/base/address.hh"

namespace wirebird {

/// Whether the address is in 127.0.0.0/8, or is ::1.
[[nodiscard]] inline bool is_loopback(const ip_address& address) noexcept {
  constexpr ip_address v6_loopback{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};
  constexpr unsigned v4_network = 127;
  return address.is_v4() ? address.v4() >> 24U == v4_network : address == v6_loopback;
}

}  // namespace wirebird
