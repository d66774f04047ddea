#pragma once

#include "dataplane/broker/limits.hh"
#include "dataplane/broker/peers/worker_links.hh"
#include "dataplane/broker/subjects/route_set.hh"
#include "dataplane/crossing/route_numbers.hh"

#include <array>
#include <cstdint>
#include <optional>

namespace wirebird::broker {

/// The routes of all workers by number, so that the worker of a publisher can name the route that
/// gets a message. Each worker has a copy, which the owner of a route updates through the lanes.
class route_table {
 public:
  /// `shared` is null for a single worker.
  route_table(worker_links& lanes, crossing::route_numbers* shared) noexcept
      : lanes_(lanes), numbers_(shared == nullptr ? own_numbers_ : *shared) {}

  /// returns: the number of the route's link_peer, or 0 if the route takes no messages.
  [[nodiscard]] std::uint64_t peer_of(unsigned route) const noexcept { return peers_[route]; }

  // The worker that owns a route calls these in this order.
  /// returns: nothing if the server has routes_max routes.
  [[nodiscard]] std::optional<unsigned> take_number() noexcept {
    return numbers_.take(lanes_.workers());
  }
  /// Other workers learn of a route before its interest, and before its peer can expect messages.
  void on_registered(unsigned route, std::uint64_t peer) {
    lanes_.tell_route_state({peer, static_cast<std::uint8_t>(route)});
  }
  void on_ready(unsigned route, std::uint64_t peer) noexcept { peers_[route] = peer; }
  void on_closed(unsigned route) { change({0, static_cast<std::uint8_t>(route)}); }
  /// requires: the subject table has no interest of the route any more.
  void on_forgotten(unsigned route) { change({0, static_cast<std::uint8_t>(route), true}); }

  void apply(const crossing::route_state& changed) noexcept {
    peers_[changed.route] = changed.peer;
    if (changed.is_forgotten) numbers_.release(changed.route);
  }

 private:
  static_assert(routes_max == route_set::capacity);
  static_assert(routes_max == crossing::route_numbers::count);

  void change(const crossing::route_state& changed) {
    lanes_.tell_route_state(changed);
    apply(changed);
  }

  worker_links& lanes_;
  crossing::route_numbers own_numbers_;
  crossing::route_numbers& numbers_;
  std::array<std::uint64_t, routes_max> peers_{};
};

}  // namespace wirebird::broker
