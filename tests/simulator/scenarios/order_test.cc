// Publishers of all workers take turns, while the checker applies the rule "confirmed order".
#include "dataplane/broker/options.hh"
#include "tests/simulator/simulation.hh"

#include <algorithm>

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

constexpr unsigned workers = 3;

node_options ordered(node_options made = {}) {
  made.workers = workers;
  made.configure = [](broker::options& rules) { rules.route.connections_max = 1; };
  made.lane_bytes = 8192;
  made.preemption = 200;
  return made;
}

/// Clients of node 0 publish steps. Each begins when a PONG or a later message has confirmed the
/// step before it. Wide fan-outs keep one worker of each node behind the others.
void take_turns(simulation& sim, std::size_t far) {
  std::vector<nats_client*> writers;
  for (unsigned worker = 0; worker < workers; ++worker) {
    writers.push_back(&sim.connect(0, {.worker = worker}));
    writers.back()->subscribe("turn." + std::to_string(worker));
    nats_client& reader = sim.connect(far, {.worker = worker});
    reader.subscribe("step.*");
    reader.subscribe("step.narrow", "group");
  }
  for (const std::size_t node : {std::size_t{0}, far}) {
    nats_client& crowd = sim.connect(node, {.worker = sim.seed % workers});
    for (int i = 0; i < 300; ++i) crowd.send("SUB step.wide w" + std::to_string(i) + "\r\n");
  }
  sim.settle();

  int left = 100;
  random& choices = sim.choices();
  const std::function<void(std::size_t)> step = [&](std::size_t turn) {
    if (--left == 0) return;
    nats_client& writer = *writers[turn];
    const std::size_t next = choices.below(workers);
    if (choices.chance(1, 6))
      for (int i = 0; i < 8; ++i) writer.publish("step.wide", i < 4 ? 8 : 8 + choices.below(8));
    for (std::uint64_t i = choices.chance(1, 6) ? 40 : 1; i > 0; --i)
      writer.publish("step.narrow", choices.chance(1, 8) ? 9000 : 300);
    if (choices.chance(1, 2))
      writer.ping([&step, next] { step(next); });
    else
      writer.publish("turn." + std::to_string(next));
  };
  for (std::size_t turn = 0; turn < workers; ++turn)
    writers[turn]->on_message = [&step, turn](const delivery&) { step(turn); };
  step(0);
  sim.run_until([&] { return left == 0; }, 1s);
}

void take_turns_on(const std::vector<node_options>& nodes) {
  for (std::uint64_t seed = 1; seed <= workers; ++seed) {
    simulation sim(seed, nodes);
    take_turns(sim, nodes.size() - 1);
  }
}

TEST(order, holds_on_one_node) {
  take_turns_on({ordered()});
}

TEST(order, holds_on_a_route_to_a_peer_that_offers_data_connections) {
  take_turns_on({ordered(), {.workers = workers}});
}

TEST(order, holds_on_a_gateway) {
  take_turns_on({ordered({.has_gateways = true}), ordered({.cluster = 1, .has_gateways = true})});
}

TEST(order, holds_from_one_leaf_node_to_another) {
  take_turns_on({ordered({.hub = 1}), ordered({.cluster = 1}), ordered({.cluster = 2, .hub = 1})});
}

TEST(order, keeps_little_of_a_wide_burst_ahead_of_a_quiet_client) {
  simulation sim(1, {{.workers = workers}});
  nats_client& crowd = sim.connect(0, {.worker = 1});
  for (int i = 0; i < 400; ++i) crowd.send("SUB wide.* w" + std::to_string(i) + "\r\n");
  nats_client& reader = sim.connect(0, {.worker = 1});
  reader.subscribe("quiet");
  nats_client& writer = sim.connect(0, {.worker = 2});
  nats_client& flooder = sim.connect(0, {.worker = 0});
  sim.settle();
  flooder.flood(1000, [&] { flooder.send("PUB wide.a 0\r\n\r\nPUB wide.b 0\r\n\r\n"); });
  std::vector<duration> times;
  for (std::size_t i = 1; i <= 7; ++i, sim.run(300us)) {
    writer.publish("quiet");
    times.push_back(sim.run_until([&] { return reader.received == i; }, 1s));
  }
  EXPECT_LT(sim.count("worker_messages_received"), 2000U) << "the flood has ended too early";
  EXPECT_LT(std::ranges::max(times) / 1us, 1000);
}

TEST(order, waits_for_no_stopped_subscriber_and_no_frozen_peer) {
  simulation sim(1, {ordered(), ordered(), ordered()});
  sim.connect(2).subscribe("step.*");
  nats_client& stopped = sim.connect(0);
  stopped.subscribe("step.*");
  nats_client& reader = sim.connect(1);
  reader.subscribe("step.ready");
  nats_client& writer = sim.connect(0, {.worker = 1});
  sim.settle();
  stopped.stop_reading();
  sim[2].freeze(500ms);
  sim.connect(0, {.worker = 0}).flood("step.document", 2000, 2000);
  sim.run(50ms);
  writer.publish("step.ready");
  sim.run_until([&] { return reader.received == 1; }, 2ms);
}

}  // namespace

}  // namespace wirebird::simulator
