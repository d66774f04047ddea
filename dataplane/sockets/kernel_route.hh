#pragma once

#include "dataplane/base/address.hh"

#include <cstdint>

namespace wirebird::sockets {

enum class kernel_route : std::uint8_t {
  none,
  through_router,
  direct,  ///< this machine, or the network of one of its interfaces
};

/// Asks the kernel how it would reach an address. It sends no packet and does not wait.
[[nodiscard]] kernel_route find_kernel_route(const ip_address& to) noexcept;

}  // namespace wirebird::sockets
