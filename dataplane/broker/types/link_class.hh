#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

/// The rules that keep a message from reaching a subscription twice in any topology of routes, leaf
/// nodes and gateways: where a message may go next, and which interest a peer may learn.
namespace wirebird::broker {

/// What the peer of a connection is to this server.
enum class link_class : std::uint8_t {
  none,         ///< a client
  route,        ///< a server of this cluster
  routed_leaf,  ///< as a source of interest only: the leaf nodes behind a route
  leaf,         ///< a leaf node whose hub this server is
  hub,          ///< the hub of this server
  gateway,      ///< a server of another cluster
  inner,        ///< a server process within this node; other servers see it as clients
  fixed,        ///< as a source of interest only: service imports and mapping sources
};
inline constexpr std::size_t link_classes = 8;

/// Classes, a bit each.
using class_set = std::uint8_t;

template <typename... Class>
[[nodiscard]] constexpr class_set classes(Class... each) noexcept {
  return static_cast<class_set>(((1U << static_cast<unsigned>(each)) | ...));
}
[[nodiscard]] constexpr bool contains(class_set set, link_class one) noexcept {
  return (set & classes(one)) != 0;
}
inline constexpr class_set all_classes = 0xff;

/// Either end of a leaf connection.
[[nodiscard]] constexpr bool is_leaf_connection(link_class of) noexcept {
  return of == link_class::leaf || of == link_class::hub;
}
/// The peer does not apply this server's imports and mappings, so this server does that for it.
[[nodiscard]] constexpr bool is_account_edge(link_class of) noexcept {
  return is_leaf_connection(of) || of == link_class::inner;
}

/// returns: the links that may get a message from a connection of this class. Every member of a
/// spoke cluster has its own connection to the hub, so nothing passes between routes and hubs.
[[nodiscard]] constexpr class_set receivers_of(link_class from) noexcept {
  using enum link_class;
  if (from == route || from == hub) return classes(leaf, inner);
  if (from == gateway) return classes(route, routed_leaf, leaf, inner);
  return classes(route, routed_leaf, leaf, hub, gateway, inner);
}

/// returns: the interest that a peer of this class learns.
[[nodiscard]] constexpr class_set interest_shown_to(link_class peer) noexcept {
  using enum link_class;
  if (peer == route) return classes(none, inner, leaf);
  if (peer == gateway) return classes(none, inner, leaf, route, routed_leaf);
  return peer == hub ? classes(none, inner, leaf, fixed) : all_classes;
}

/// Each server announces one such subject per account on its leaf connections. A server that is
/// offered its own is part of a loop.
inline constexpr std::string_view loop_detection_prefix = "$LDS.";

/// An origin counts only within one account. What a leaf node wants from another account through a
/// stream import has this origin, which no message has. nats-server uses the same name on routes.
inline constexpr std::string_view no_origin = "_";

}  // namespace wirebird::broker
