// Crowds in which each client sends one small segment at the same time.
#include "tests/simulator/simulation.hh"

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

struct burst_run {
  explicit burst_run(std::size_t clients, unsigned workers = 1, std::uint64_t seed = 1)
      : sim(seed, {{.workers = workers, .connections_max = 4096}}) {
    const std::size_t machine = sim.add_machine({}, 4096);
    for (; clients > 0; --clients, sim.run(20us))
      crowd.push_back(&sim.connect(0, {.machine = machine}));
    sim.settle();
  }
  void with_each(duration gap, const std::function<void(nats_client&, std::size_t)>& action) {
    for (std::size_t i = 0; i < crowd.size(); ++i) {
      action(*crowd[i], i);
      if (gap > duration::zero()) sim.run(gap);
    }
  }
  /// settle() does not count, because all clients send its PINGs in the same instant.
  std::uint64_t drops_during(const std::function<void()>& action) {
    const std::uint64_t before = sim.count("nic.ring_drops");
    action();
    sim.run(50ms);
    return sim.count("nic.ring_drops") - before;
  }

  simulation sim;
  std::vector<nats_client*> crowd;
};

TEST(bursts, the_acks_of_a_broadcast_fit_the_ring_beside_quiet_publishers) {
  burst_run run(3000);
  run.with_each(5us, [](nats_client& each, std::size_t) { each.subscribe("all"); });
  run.sim.settle();
  const auto broadcast = [&] {
    run.crowd.front()->publish("all");
    run.with_each(2us, [](nats_client& each, std::size_t) { each.publish("nobody"); });
  };
  EXPECT_EQ(run.drops_during(broadcast), 0U);
}

// The PINGs and the ACKs of their PONGs arrive faster than the worker can finish them.
TEST(bursts, a_crowd_that_is_larger_than_the_ring_loses_no_frame) {
  burst_run run(2000);
  const auto ping = [](nats_client& each, std::size_t) { each.ping(); };
  run.with_each(5us, [](nats_client& each, std::size_t) { each.subscribe("all"); });
  run.sim.run(5ms);
  EXPECT_EQ(run.drops_during([&] { run.with_each(500ns, ping); }), 0U);
}

TEST(bursts, the_messages_of_many_bursts_share_packets) {
  burst_run run(256);
  nats_client& reader = run.sim.connect(0);
  reader.subscribe("in");
  run.sim.settle();
  std::size_t arrivals = 0;
  instant last{};
  reader.on_message = [&](const delivery&) {
    if (run.sim.now() - std::exchange(last, run.sim.now()) > 5us) ++arrivals;
  };
  run.sim[0].freeze(1ms);
  run.with_each({}, [](nats_client& each, std::size_t) { each.publish("in"); });
  run.sim.settle();
  EXPECT_EQ(reader.received, 256U);
  EXPECT_LE(arrivals, 3U);
}

// Prefetching must not follow a cached plan to a subscription or a client that has ended.
TEST(bursts, subscriptions_and_clients_end_while_a_crowd_relays) {
  constexpr std::size_t clients = 400;
  const auto subject = [](std::size_t i) { return "to." + std::to_string(i % clients); };
  for (const unsigned workers : {1U, 2U}) {
    burst_run run(clients, workers, workers);
    run.with_each({}, [&](nats_client& each, std::size_t i) {
      each.subscribe(subject(i) + (i % 3 == 0 ? ".x" : ".*"));
    });
    run.sim.settle();
    for (std::size_t round = 0; round < 10; ++round) {
      run.with_each({}, [&](nats_client& each, std::size_t i) {
        if (round > 5 && i % 7 == 1) return;
        each.publish(subject(i + 100) + ".x", 64);
        if (round == 3 && i % 7 == 0) each.unsubscribe(*each.subscriptions.front());
        if (round == 5 && i % 7 == 1) each.reset();
      });
      run.sim.run(3ms);
    }
    run.sim.settle();
    EXPECT_EQ(run.crowd[3]->received, 10U);
  }
}

}  // namespace

}  // namespace wirebird::simulator
