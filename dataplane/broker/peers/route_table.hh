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
  /// `paced_routes` counts the open routes whose peers speak FLOW. `shared` is null for a single
  /// worker.
  route_table(const std::uint64_t& interest_changes, std::size_t& paced_routes, worker_links& lanes,
              crossing::route_numbers* shared) noexcept
      : interest_changes_(interest_changes),
        paced_routes_(paced_routes),
        lanes_(lanes),
        numbers_(shared == nullptr ? own_numbers_ : *shared) {}

  /// returns: the link_peer of the connection that takes this worker's messages for the route, or 0
  /// if there is none.
  [[nodiscard]] std::uint64_t peer_of(unsigned route) const noexcept { return peers_[route]; }

  /// Whether queue groups avoid the peer.
  [[nodiscard]] bool is_silent(unsigned route) const noexcept { return silences_[route] != 0; }
  /// The state of a closed route stays until its number is used again.
  [[nodiscard]] const crossing::route_state& state_of(unsigned route) const noexcept {
    return states_[route];
  }
  /// returns: the number of the open route with this connection id.
  [[nodiscard]] std::optional<unsigned> find(std::uint64_t link) const noexcept {
    for (const crossing::route_state& each : states_)
      if (each.link == link && each.peer != 0) return each.route;
    return std::nullopt;
  }

  [[nodiscard]] crossing::recent_requests& requests_on(unsigned route) noexcept {
    return numbers_.requests_on(route);
  }
  [[nodiscard]] crossing::recent_requests& requests_on_gateways() noexcept {
    return numbers_.requests_on_gateways();
  }

  // A data connection of this worker calls these.
  /// Grows with each change of this worker's interest, and with each line of interest on the route.
  [[nodiscard]] std::uint64_t interest_version(unsigned route) const noexcept {
    return interest_changes_ + numbers_.announcements(route);
  }
  void send_through(unsigned route, std::uint64_t peer) noexcept { peers_[route] = peer; }
  void set_data_silent(unsigned route, bool is_silent) noexcept {
    note_silence(route, data_silence, is_silent);
  }

  // The worker that owns a route calls these in this order.
  /// returns: nothing if the server has routes_max routes.
  [[nodiscard]] std::optional<unsigned> take_number() noexcept {
    return numbers_.take(lanes_.workers());
  }
  /// Other workers learn of a route before its interest, and before its peer can expect messages.
  void on_registered(const crossing::route_state& registered) {
    requests_on(registered.route).forget();
    change(registered);
    peers_[registered.route] = 0;
  }
  void on_ready(unsigned route) noexcept { peers_[route] = states_[route].peer; }
  void on_announced(unsigned route) noexcept { numbers_.count_announcement(route); }
  void set_silent(unsigned route, bool is_silent) {
    states_[route].is_silent = is_silent;
    change(states_[route]);
  }
  void set_lame_duck(unsigned route) {
    states_[route].is_lame_duck = true;
    change(states_[route]);
  }
  void set_leaving(unsigned route) noexcept { states_[route].is_leaving = true; }
  void on_closed(unsigned route, bool is_rejected) {
    crossing::route_state closed = states_[route];
    closed.peer = 0;
    closed.is_rejected = is_rejected;
    change(closed);
  }
  /// requires: the subject table has no interest of the route any more.
  void on_forgotten(unsigned route) { change({0, static_cast<std::uint16_t>(route), true}); }

  void apply(const crossing::route_state& changed) noexcept {
    const unsigned route = changed.route;
    if (changed.is_forgotten) return numbers_.release(route);
    if (changed.peer != states_[route].peer) {
      peers_[route] = changed.peer;
      silences_[route] = 0;
      if (changed.has_flow)
        paced_routes_ = changed.peer == 0 ? paced_routes_ - 1 : paced_routes_ + 1;
    }
    states_[route] = changed;
    note_silence(route, route_silence, changed.is_silent);
  }

 private:
  static_assert(routes_max <= route_set::capacity);
  static_assert(routes_max == crossing::route_numbers::count);

  static constexpr unsigned route_silence = 1;
  static constexpr unsigned data_silence = 2;

  void note_silence(unsigned route, unsigned bit, bool is_silent) noexcept {
    silences_[route] = static_cast<std::uint8_t>((silences_[route] & ~bit) | (is_silent ? bit : 0));
  }
  void change(const crossing::route_state& changed) {
    lanes_.tell_route_state(changed);
    apply(changed);
  }

  const std::uint64_t& interest_changes_;
  std::size_t& paced_routes_;
  worker_links& lanes_;
  crossing::route_numbers own_numbers_;
  crossing::route_numbers& numbers_;
  std::array<std::uint64_t, routes_max> peers_{};
  std::array<std::uint8_t, routes_max> silences_{};
  std::array<crossing::route_state, routes_max> states_{};
};

}  // namespace wirebird::broker
