#pragma once

#include "tests/server/cluster/cluster_client.hh"
#include "tests/server/cluster/simulated_node.hh"
#include "tests/worker/simulated_machine.hh"

namespace wirebird::worker {

/// Nodes of whole workers and their clients on one simulated Ethernet, in virtual time.
class simulated_cluster {
 public:
  /// `workers` has one number for each node.
  simulated_cluster(std::uint64_t seed, const std::vector<unsigned>& workers,
                    unsigned connections_max = 16);
  ~simulated_cluster();
  simulated_cluster(const simulated_cluster&) = delete;
  simulated_cluster& operator=(const simulated_cluster&) = delete;

  [[nodiscard]] instant now() const { return clock_.now(); }
  void play(duration);
  /// returns: false if the condition has not come true within two minutes.
  [[nodiscard]] bool play_until(const std::function<bool()>& condition);
  [[nodiscard]] bool has_all_routes() const;
  [[nodiscard]] bool has_all_connections() const;

  cluster_client& connect(std::size_t node, const std::string& subscriptions = "");
  void disconnect_all();
  /// Replaces a node. The peers of one that crashes get no further frame from it.
  void restart(std::size_t node, bool crashes);

  std::vector<simulated_node*> nodes;  ///< those that run
  random choices;
  instant control_stalled_until{};

 private:
  sim::clock clock_;

 public:
  sim::lan hub;

 private:
  simulated_node& start_node(unsigned workers);
  void step(instant until);

  unsigned connections_max_;
  agent::log log_;
  std::deque<simulated_node> started_;
  std::deque<cluster_client> clients_;
  simulated_machine machine_{clock_, hub, 0, 16384};
};

}  // namespace wirebird::worker
