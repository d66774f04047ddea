// Single situations between the nodes of a cluster.
#include "dataplane/auth/rules.hh"
#include "dataplane/broker/options.hh"
#include "dataplane/broker/types/route_events.hh"
#include "tests/simulator/simulation.hh"

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

node_options with_small_buffers(unsigned workers) {
  return {.workers = workers,
          .configure = [](broker::options& rules) { rules.max_pending = 1U << 20U; }};
}

class three_nodes : public ::testing::Test {
 protected:
  nats_client& subscriber(std::size_t node, const std::string& subject,
                          std::uint64_t bytes_per_second = 0, const std::string& queue = "") {
    nats_client& made = sim.connect(node);
    made.subscribe(subject, queue);
    made.bytes_per_second = bytes_per_second;
    sim.settle();
    return made;
  }
  void publish_60(const std::string& subject) {
    for (unsigned i = 0; i < 6; ++i) sim.connect(0, {.worker = i % 3}).flood(subject, 2000, 10);
    sim.run(20ms);
  }

  simulation sim{1, {with_small_buffers(3), with_small_buffers(3), with_small_buffers(2)}};
};

TEST_F(three_nodes, only_the_publisher_of_a_slow_subscriber_waits) {
  const nats_client& slow = subscriber(1, "slow", 5'000'000);
  const nats_client& fast = subscriber(1, "fast");
  sim.connect(0).flood("slow", 2000, 10'000);
  sim.run(1s);
  EXPECT_LT(sim[1].count("route_in_msgs"), slow.received + 3000);
  publish_60("fast");
  EXPECT_EQ(fast.received, 60U);
  sim.run_until([&] { return slow.received == 10'000; }, 4s);
}

TEST_F(three_nodes, a_slow_subscriber_does_not_slow_one_on_a_third_node) {
  subscriber(1, "both", 500'000).may_be_closed = true;
  const nats_client& fast = subscriber(2, "both");
  nats_client& publisher = sim.connect(0);
  for (int i = 0; i < 200; ++i, sim.run(5ms))
    for (int j = 0; j < 50; ++j) publisher.publish("both", 2000);
  sim.run_until([&] { return fast.received == 10'000; }, 100ms);
}

TEST_F(three_nodes, clients_that_block_each_other_are_not_waited_for_without_end) {
  nats_client& one = subscriber(0, "one", 50'000'000);
  nats_client& other = subscriber(1, "other", 50'000'000);
  one.blocks_in_writes = other.blocks_in_writes = one.may_be_closed = other.may_be_closed = true;
  one.flood("other", 2000, 6000);
  other.flood("one", 2000, 6000);
  sim.run_until([&] {
    return (one.has_sent_all() || one.was_closed()) && (other.has_sent_all() || other.was_closed());
  });
  EXPECT_GT(sim.count("route_waits_received"), 0U);
}

TEST_F(three_nodes, queue_groups_avoid_a_frozen_node_until_it_answers) {
  const nats_client& frozen = subscriber(1, "work", 0, "q");
  const nats_client& healthy = subscriber(2, "work", 0, "q");
  subscriber(1, "sole", 0, "q");
  sim[1].freeze(2s);
  sim.run(1300ms);
  publish_60("work");
  EXPECT_EQ(healthy.received, 60U);
  publish_60("sole");
  sim.run(1s);
  publish_60("work");
  EXPECT_GT(frozen.received, 10U);
}

TEST_F(three_nodes, the_last_messages_of_a_node_that_shuts_down_arrive) {
  const nats_client& last = subscriber(1, "last");
  // The route ends while the other workers have not read their data connections.
  for (const broker::route_summary& each : sim[1].route_connections())
    if (each.peer_id == sim[0].name && each.flow.route != each.identity.id)
      sim[1].freeze_worker(each.flow.worker, 200ms);
  publish_60("last");
  sim[0].stop();
  sim.run_until([&] { return last.received == 60; });
}

TEST(two_nodes, open_their_data_connections_after_a_time_of_refusals) {
  simulation sim(1, {{.workers = 3}});
  sim.add_node({.workers = 3});
  sim.run_until([&] { return sim.has_all_links(); });
  sim[0].refuse_routes(true);
  sim.run(10s);
  ASSERT_FALSE(sim.has_all_data_connections());
  sim[0].refuse_routes(false);
  sim.run_until([&] { return sim.has_all_data_connections(); });
}

TEST(refusing_members, pass_a_message_on_a_limited_number_of_times) {
  const auto deny = [](auth::user& one) { one.may.emplace().subscribe.deny = {{"a.x", ""}}; };
  for (const unsigned workers : {1U, 3U}) {
    simulation sim(1, {{.workers = workers}, {.workers = workers}, {.workers = workers}},
                   {.names = {"A"}, .users = {{"denied", "A", deny}}});
    for (unsigned i = 0; i < 2 * workers; ++i)
      sim.connect(i % 2, {.user = "denied", .worker = i / 2}).subscribe("a.*", "q");
    nats_client& publisher = sim.connect(0);
    sim.settle();
    publisher.publish("a.x");
    sim.run(100ms);
    ASSERT_LE(sim.count("route_in_msgs"), 16U);
    EXPECT_EQ(sim.count("queue_messages_lost"), 1U);

    nats_client& permitted = sim.connect(2);
    permitted.subscribe("a.*", "q");
    sim.settle();
    for (int i = 0; i < 20; ++i, sim.run(10ms)) publisher.publish("a.x");
    EXPECT_EQ(permitted.received, 20U);
  }
}

TEST(every_link, carries_requests_across_a_reload_and_a_planned_stop) {
  simulation sim(1,
                 {{.workers = 2, .has_gateways = true},
                  {.workers = 3, .has_gateways = true},
                  {.workers = 2, .cluster = 1, .has_gateways = true},
                  {.workers = 2, .cluster = 2, .hub = 1}},
                 {.names = {"A", "B"}});
  sim.connect(3).serve("service", "q");
  nats_client& requester = sim.connect(0);
  const nats_client& leaving = sim.connect(1);
  sim.settle();
  requester.request("service");
  for (const auto& each : sim.nodes) each->reload();
  sim.settle();
  sim[1].enter_lame_duck(1s, 2s);
  sim.settle();
  EXPECT_TRUE(leaving.has_seen_lame_duck && leaving.was_closed());
  requester.request("service");
  sim.run_until([&] { return requester.received == 2; }, 1ms);
}

}  // namespace

}  // namespace wirebird::simulator
