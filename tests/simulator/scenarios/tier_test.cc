// Saturated workers and routes. perf/run tier_scaling has larger tiers.
#include "tests/simulator/nodes/host.hh"
#include "tests/simulator/scenarios/tier_load.hh"
#include "tests/simulator/simulation.hh"

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

tier_figures measure_briefly(tier_load load) {
  load.warm_up = load.length = 1ms;
  return measure(load);
}

TEST(tier, more_workers_carry_more_although_cache_lines_move) {
  const double alone = measure_briefly({}).rate;
  const double shared = measure_briefly({.workers = 4}).rate;
  EXPECT_GT(shared, 1.6 * alone);
  EXPECT_GT(measure_briefly({.workers = 4, .line_transfer = {}}).rate, 1.1 * shared);
}

TEST(tier, the_limiting_worker_has_one_route_and_no_client) {
  const worker_figures busiest =
      measure_briefly({.nodes = 3, .workers = 8, .connections_per_peer = 1}).busiest;
  EXPECT_EQ(busiest.links, 1U);
  EXPECT_EQ(busiest.messages.at("from_clients") + busiest.messages.at("to_clients"), 0);
}

TEST(tier, a_cache_line_moves_to_one_core_at_a_time) {
  contended_line line(100ns);
  const instant start{1s};
  EXPECT_EQ(line.acquire(start + 100ns), 0ns);
  EXPECT_EQ(line.acquire(start), 0ns);
  EXPECT_EQ(line.acquire(start), 200ns);
  EXPECT_EQ(line.acquire(start + 1us), 0ns);
}

TEST(tier, requests_leave_the_clock_of_the_lanes_mostly_free) {
  const tier_figures seen = measure_briefly({.kind = tier_load::traffic::requests, .workers = 8});
  EXPECT_LT(seen.clock_use, 0.15);
  EXPECT_GT(seen.busiest.costs.at("queued_line"), 0);
}

TEST(tier, a_route_that_saturates_its_worker_is_logged) {
  const node_options slow{
      .workers = 2,
      .configure = [](broker::options& rules) { rules.route.connections_max = 1; },
      .slowdown = 200,
      .places_by_load = true};
  simulation sim(1, {slow, {}});
  const unsigned worker = sim[0].route_connections().at(0).flow.worker;
  nats_client& reader = sim.connect(0, {.worker = worker});
  reader.subscribe("load");
  sim.settle();
  EXPECT_FALSE(sim[0].has_logged("connections_per_peer"));
  sim.connect(1).flood("load", 16, 70'000);
  sim.run_until([&] { return reader.received == 70'000; });
  EXPECT_EQ(std::ranges::count_if(sim[0].machine().log,
                                  [&](const std::string& line) {
                                    return line.starts_with("Routes saturate worker " +
                                                            std::to_string(worker));
                                  }),
            1);
}

}  // namespace

}  // namespace wirebird::simulator
