#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/broker/limits.hh"

#include <cstdint>

/// The ids under which publishers wait. An id names a connection of this server, a subscriber at
/// the peer of a link, or the window of a link. It may also contain a level (back_pressure.hh).
namespace wirebird::broker {

/// Beyond these bits, a connection id has only the highest one, for the server's own clients.
inline constexpr unsigned connection_id_bits = 51;
inline constexpr std::uint64_t wait_level_mask = std::uint64_t{7} << connection_id_bits;

/// returns: 0 if the wait applies to publishers of every level.
[[nodiscard]] constexpr unsigned level_of(std::uint64_t id) noexcept {
  return static_cast<unsigned>((id & wait_level_mask) >> connection_id_bits);
}

[[nodiscard]] constexpr std::uint64_t with_level(std::uint64_t id, unsigned level) noexcept {
  return (id & ~wait_level_mask) | std::uint64_t{level} << connection_id_bits;
}

[[nodiscard]] constexpr std::uint64_t mixed_id(std::uint64_t id) noexcept {
  return id * 0x9e3779b97f4a7c15;  // 2^64 over the golden ratio
}

inline constexpr unsigned wait_peer_shift = 31;
inline constexpr std::uint64_t wait_peers_max = std::uint64_t{1}
                                                << (connection_id_bits - wait_peer_shift);
inline constexpr std::uint64_t routed_subscriber_bit = std::uint64_t{1} << 62U;

/// returns: the `peer` of a leaf connection or gateway. That of a route is its number.
[[nodiscard]] constexpr unsigned peer_of_edge(std::uint64_t connection) noexcept {
  return static_cast<unsigned>(routes_max + connection % (wait_peers_max - routes_max));
}

/// Whether the id names a subscriber at a peer, or a window.
[[nodiscard]] constexpr bool is_routed(std::uint64_t id) noexcept {
  return (id & routed_subscriber_bit) != 0;
}

/// requires: is_routed().
[[nodiscard]] constexpr unsigned peer_in(std::uint64_t id) noexcept {
  return static_cast<unsigned>((id >> wait_peer_shift) % wait_peers_max);
}

/// The peer's id is hashed, because it may name a subscriber behind a further link.
/// requires: peer < wait_peers_max, as for the next function.
[[nodiscard]] constexpr std::uint64_t routed_subscriber_id(unsigned peer,
                                                           std::uint64_t at_peer) noexcept {
  WIREBIRD_ASSERT(peer < wait_peers_max);
  return routed_subscriber_bit | (at_peer & wait_level_mask) |
         std::uint64_t{peer} << wait_peer_shift |
         mixed_id(with_level(at_peer, 0)) >> (64 - wait_peer_shift);
}

[[nodiscard]] constexpr std::uint64_t route_window_id(unsigned peer,
                                                      std::uint64_t connection) noexcept {
  return routed_subscriber_id(peer, connection) | routed_subscriber_bit >> 1U;
}

/// requires: `window` is a result of route_window_id().
[[nodiscard]] constexpr bool is_behind_window(std::uint64_t subscriber,
                                              std::uint64_t window) noexcept {
  return is_routed(subscriber) && peer_in(subscriber) == peer_in(window);
}

}  // namespace wirebird::broker
