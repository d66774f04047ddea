#pragma once

#include <cstdint>

/// The ids under which publishers wait for something at the peer of a route. They differ from all
/// connection ids of this server, and contain the number of the route.
namespace wirebird::broker {

/// Beyond these bits, a connection id has only the highest one, for the server's own clients.
inline constexpr unsigned connection_id_bits = 54;

[[nodiscard]] constexpr std::uint64_t routed_subscriber_id(unsigned route,
                                                           std::uint64_t at_peer) noexcept {
  constexpr std::uint64_t kept =
      std::uint64_t{1} << 63U | ((std::uint64_t{1} << connection_id_bits) - 1);
  return (at_peer & kept) | std::uint64_t{0x100U | route} << connection_id_bits;
}

[[nodiscard]] constexpr std::uint64_t route_window_id(unsigned route,
                                                      std::uint64_t connection) noexcept {
  return connection | std::uint64_t{0x80U | route} << connection_id_bits;
}

/// requires: `window` is a result of route_window_id().
[[nodiscard]] constexpr bool is_behind_window(std::uint64_t subscriber,
                                              std::uint64_t window) noexcept {
  return subscriber == routed_subscriber_id(
                           static_cast<unsigned>(window >> connection_id_bits) & 0x7fU, subscriber);
}

}  // namespace wirebird::broker
