#include "dataplane/broker/options.hh"
#include "tests/simulator/scenarios/random_run.hh"
#include "tests/simulator/storage/storage_engine.hh"

namespace wirebird::simulator {

node_options random_run::any_node(unsigned workers_max) {
  static constexpr std::array<std::size_t, 5> lanes{0, 0, 1024, 4096, 16384};
  static constexpr std::array slowdowns{1U, 1U, 10U, 100U};
  node_options made{.workers = 1 + below(workers_max), .has_mqtt = has_mqtt_};
  if (sim.nodes.empty() && first_node_workers != 0) made.workers = first_node_workers;
  made.queues = one_in(3) || made.workers > 8 ? 1 + below(std::min(made.workers, 4U)) : 0;
  made.lane_bytes = any_of(lanes);
  made.detached_lane_bytes = one_in(2) ? 16384 : 0;
  made.arena_bytes = std::size_t{64} << 20U;
  made.login_delay = one_in(2) ? 5000us : 100us;
  made.preemption = one_in(2) ? 100 : 0;
  made.slowdown = any_of(slowdowns);
  if (one_in(3)) made.wire.delay += sim.time.any_time_below(2ms);
  if (one_in(6)) made.wire.bytes_per_second = 12'500'000;
  if (one_in(8)) made.wire.receive_ring = made.wire.send_ring = 32;
  return made;
}

/// A single node, a cluster or a supercluster, maybe with a tree of leaf clusters below it.
void random_run::start_nodes() {
  const unsigned shape = below(10);
  const bool is_single = shape < 4;
  const unsigned roots = shape == 7 || shape == 9 ? 2 + below(2) : 1;
  const unsigned clusters = roots + (shape >= 8 ? 1 + below(3) : 0);
  has_mqtt_ = is_single && one_in(3);
  if (!one_in(4)) {
    sim.accounts.names = {"A", "B"};
    // Across a leaf connection, both sides would apply an import.
    if (clusters == roots)
      sim.accounts.imports = {{"B", "A", "a.>", "imported."},
                              {"B", "A", "service.*", "remote.", true}};
  }

  static constexpr std::array connection_counts{1U, 1U, 2U, 16U};
  const auto configure = [connections = any_of(connection_counts),
                          seed = sim.seed](broker::options& rules) {
    rules.route.connections_max = connections;
    rules.route.separating_workers_min = seed % 3 == 0 ? 0 : 2;
    rules.max_pending = 1U << 20U;
    rules.ping_interval = 3s;
  };
  const unsigned workers_max = is_single ? (one_in(50) ? 64 : 6) : clusters == 1 ? 4 : 3;
  for (unsigned cluster = 0; cluster < clusters; ++cluster) {
    const unsigned hub = below(std::max(cluster, 1U));
    for (unsigned left = is_single       ? 1
                         : clusters == 1 ? 2 + below(2)
                                         : 1 + below(one_in(3) ? 3 : 2);
         left > 0; --left) {
      node_options options = any_node(workers_max);
      options.cluster = cluster;
      options.has_gateways = roots > 1 && cluster < roots;
      if (cluster >= roots) options.hub = hub;
      options.configure = configure;
      options.has_engine = has_mqtt_;
      sim.add_node(options);
    }
  }
  if (has_mqtt_) sim.keep<storage_engine>(sim, 0U).delay = sim.time.any_time_below(20ms);
}

}  // namespace wirebird::simulator
