// Random runs from seeds; WIREBIRD_SEEDS selects them.
#include "tests/simulator/scenarios/random_run.hh"
#include "tests/support/seeds.hh"

#include <gtest/gtest.h>
#include <malloc.h>

namespace wirebird::simulator {

namespace {

TEST(random_runs, keep_every_guarantee) {
  // Each seed reuses the pages of the one before it.
  mallopt(M_TRIM_THRESHOLD, 1 << 30);
  mallopt(M_MMAP_THRESHOLD, 32 << 20);
  std::vector<std::string> unseen{"worker_queues_full",
                                  "clients_paused_queue_full",
                                  "pongs_delayed",
                                  "fanouts_split",
                                  "queue_members_vanished",
                                  "no_responders",
                                  "publishers_throttled",
                                  "route_waits_received",
                                  "leaf_in_msgs",
                                  "gateway_in_msgs",
                                  "mqtt_connections",
                                  "tcp.retransmitted",
                                  "nic.steered",
                                  "nic.ring_drops"};
  std::uint64_t on_data_connections = 0;
  int failures = 0;
  const auto [first, last] = support::seeds_up_to(150);
  const bool must_see_all = last - first >= (first == 1 ? 149 : 999);
  // Any change of the traffic can move a rare case to a later seed.
  const auto is_due = [&](std::uint64_t seed) {
    return seed <= last || (must_see_all && !unseen.empty() && seed < first + 1000);
  };
  for (std::uint64_t seed = first; is_due(seed) && failures < 20; ++seed) {
    random_run one(seed);
    one.play();
    if (one.sim.checks.has_failed()) ++failures;
    std::erase_if(unseen, [&one](const std::string& name) { return one.sim.count(name) > 0; });
    on_data_connections += one.messages_on_data_connections;
  }
  // The runs prove something only if these cases occurred.
  if (HasFailure() || !must_see_all) return;
  EXPECT_EQ(unseen, std::vector<std::string>());
  EXPECT_GT(on_data_connections, 0U);
}

TEST(random_runs, a_seed_determines_every_frame) {
  const auto [first, last] = support::seeds_up_to(12);
  for (std::uint64_t seed = first; seed <= std::min(last, first + 11); ++seed) {
    random_run one(seed);
    random_run other(seed);
    one.play();
    other.play();
    EXPECT_EQ(one.sim.network.digest, other.sim.network.digest) << "seed " << seed;
  }
}

TEST(many_workers, keep_every_guarantee) {
  const auto [first, last] = support::seeds_up_to(6);
  for (std::uint64_t seed = first; seed <= std::min(last, first + 99); ++seed) {
    random_run one(seed);
    one.first_node_workers = seed % 2 == 0 ? 64 : 16;
    one.play();
  }
}

TEST(many_workers, pass_messages_between_all_pairs) {
  simulation sim(1, {{.workers = 64}});
  std::vector<nats_client*> all;
  for (unsigned worker = 0; worker < 64; ++worker)
    all.emplace_back(&sim.connect(0, {.worker = worker}))->subscribe("all");
  sim.settle();
  for (nats_client* const each : all) each->publish("all");
  sim.settle();
  EXPECT_EQ(sim.count("worker_messages_received"), 64U * 63);
}

}  // namespace

}  // namespace wirebird::simulator
