#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/broker/lanes/worker_links.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/subjects/route_set.hh"
#include "dataplane/crossing/route_numbers.hh"

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace wirebird::broker {

/// The routes of all workers by number, so that the worker of a publisher can name the route that
/// gets a message. Each worker has a copy, which the owner of a route updates through the lanes.
class route_table {
 public:
  /// A route or a data connection of this worker.
  struct own_connection {
    unsigned route = 0;
    std::uint64_t peer = 0;  ///< its link_peer
  };

  /// `paced_routes` counts the open routes whose peers speak FLOW. `shared` is null for a single
  /// worker.
  route_table(std::uint64_t& interest_changes, std::size_t& paced_routes, worker_links& lanes,
              crossing::route_numbers* shared) noexcept
      : interest_changes_(interest_changes),
        paced_routes_(paced_routes),
        lanes_(lanes),
        numbers_(shared == nullptr ? own_numbers_ : *shared) {}

  /// returns: the link_peer of the connection that takes this worker's messages for the route, or 0
  /// if there is none.
  [[nodiscard]] std::uint64_t peer_of(unsigned route) const noexcept {
    WIREBIRD_ASSERT(route < peers_.size());
    return peers_[route];
  }

  /// Whether queue groups avoid the peer.
  [[nodiscard]] bool is_silent(unsigned route) const noexcept { return silences_[route]; }
  /// returns: true once in the life of the process, while some peer picks all members at random.
  [[nodiscard]] bool claim_affinity_warning() noexcept {
    return random_peers_ > 0 && numbers_.claim_affinity_warning();
  }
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
  /// returns: the number of an open route whose route_state::identity has this low half.
  [[nodiscard]] std::optional<unsigned> find_server(std::uint32_t identity) const noexcept;
  /// Of the open routes; UINT64_MAX if there is none.
  [[nodiscard]] std::uint64_t lowest_identity() const noexcept {
    return identities_.empty() ? UINT64_MAX : identities_.begin()->first;
  }
  /// Whether some open route lacks route_state::knows_topology.
  [[nodiscard]] bool has_older_peers() const noexcept { return older_peers_ > 0; }
  /// requires: the id of a connection of this worker.
  [[nodiscard]] std::optional<own_connection> find_own(std::uint64_t link) const noexcept;

  [[nodiscard]] crossing::recent_requests& requests_on(unsigned route) noexcept {
    return numbers_.requests_on(route);
  }
  [[nodiscard]] crossing::recent_requests& requests_on_gateways() noexcept {
    return numbers_.requests_on_gateways();
  }

  // A data connection of this worker calls these.
  /// Grows with each request for a fence, and with each line of interest on the route.
  [[nodiscard]] std::uint64_t interest_version(unsigned route) const noexcept {
    return interest_changes_ + numbers_.announcements(route);
  }
  void on_fence_wanted() noexcept { ++interest_changes_; }
  void add_data(std::uint64_t link, own_connection data) { own_data_[link] = data; }
  void remove_data(std::uint64_t link) noexcept { own_data_.erase(link); }

  // The switch from a route to a data connection (route/data_dispatch.hh).
  /// Handles route_event::switch_wanted. Unfinished fan-outs below the number `next_fanout` keep
  /// the route, and the answer waits for them; 0 says that there are none.
  void switch_to(unsigned route, std::uint64_t peer, std::uint64_t next_fanout);
  [[nodiscard]] bool is_switching() const noexcept { return !switches_.empty(); }
  [[nodiscard]] bool is_switching(unsigned route) const noexcept;
  /// Makes peer_of() answer for this unfinished fan-out, or with UINT64_MAX for new messages. A
  /// message on both connections would reach the peer's plain subscriptions twice.
  void select_for_fanout(std::uint64_t number) noexcept;
  void finish_switches(std::uint64_t oldest_fanout);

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
  void set_data_silent(unsigned route, bool is_silent) {
    states_[route].is_data_silent = is_silent;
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
  void on_forgotten(unsigned route) {
    WIREBIRD_ASSERT(route < peers_.size());
    change({0, static_cast<std::uint16_t>(route), true});
  }

  void apply(const crossing::route_state& changed) noexcept;

  /// Called after lowest_identity() has changed. It may be empty.
  std::function<void()> on_lowest_identity;

 private:
  static_assert(routes_max <= route_set::capacity);
  static_assert(routes_max == crossing::route_numbers::count);

  struct pending_switch {
    unsigned route = 0;
    std::uint64_t peer = 0;
    std::uint64_t next_fanout = 0;
  };

  void count_peer(const crossing::route_state&, bool is_added);
  void confirm_switch(unsigned route);
  void update_data_workers() noexcept;
  void change(const crossing::route_state& changed) {
    lanes_.tell_route_state(changed);
    apply(changed);
  }

  std::uint64_t& interest_changes_;
  std::size_t& paced_routes_;
  worker_links& lanes_;
  crossing::route_numbers own_numbers_;
  crossing::route_numbers& numbers_;
  int random_peers_ = 0;  ///< open routes without route_state::has_flow
  int older_peers_ = 0;
  std::set<std::pair<std::uint64_t, unsigned>>
      identities_;  ///< of the open routes, with the number
  std::array<std::uint64_t, routes_max> peers_{};
  std::array<bool, routes_max> silences_{};
  std::array<crossing::route_state, routes_max> states_{};
  std::vector<pending_switch> switches_;
  std::map<unsigned, unsigned> data_workers_;  ///< by route: the worker of the connection in use
  std::map<std::uint64_t, own_connection> own_data_;  ///< by connection id
};

}  // namespace wirebird::broker
