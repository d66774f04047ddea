#pragma once

#include "control/server/cluster/route_policy.hh"
#include "tests/worker/simulated_workers.hh"

#include <deque>
#include <map>

namespace wirebird::worker {

/// One server of a simulated cluster: whole workers, and the main thread's real route registry. In
/// place of wirebird-control, it dials the nodes that it is given and registers every peer.
class simulated_node {
 public:
  simulated_node(const simulated_workers::options&, const sim::clock&, sim::lan&, agent::log&);

  /// Does what the main thread and wirebird-control would do now.
  void run_control(const std::vector<simulated_node*>& dialled, instant now);
  /// returns: whether the worker has more to do at once.
  bool iterate(std::size_t at, instant now);
  /// Resets one accepted route or data connection. returns: false if there is none.
  bool reset_any(random&, instant now);
  void set_refusing(bool refuses) {
    for (listener& each : listeners_) each.refuses = refuses;
  }
  /// Expects that no frame, block or timer is in use.
  void end();

  [[nodiscard]] bool has_route_to(const simulated_node& peer) const {
    return routes_.contains(peer.name);
  }
  /// The confirmed routes and data connections of all workers.
  [[nodiscard]] std::vector<broker::route_summary> connections() const;
  [[nodiscard]] std::uint64_t count(counter broker::counters::*) const;

  const std::string name;
  simulated_workers workers;
  std::vector<instant> stalled_until;      ///< by worker
  std::vector<std::string> closed_routes;  ///< their reasons

 private:
  struct listener final : stream::acceptor {
    explicit listener(stream::acceptor& next) : inside(next) {}
    stream::handler* on_accepted(stream::connection& made, instant now) override {
      if (refuses) return nullptr;
      accepted.emplace_back(made.remote(), &made);
      return inside.on_accepted(made, now);
    }
    stream::acceptor& inside;
    bool refuses = false;
    std::vector<std::pair<endpoint, stream::connection*>> accepted;  ///< some have ended
  };

  void on_event(std::string_view packet, instant now);

  agent::route_registry registry_;
  agent::route_policy policy_{registry_};
  std::deque<listener> listeners_;
  std::deque<tcp::dialer> dialers_;
  std::map<std::string, std::uint64_t> routes_;  ///< by peer
  std::map<std::string, instant> next_dial_;
  std::vector<std::string> dialled_{""};  ///< the peer of each dial
};

}  // namespace wirebird::worker
