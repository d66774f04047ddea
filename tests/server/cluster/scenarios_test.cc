// Single situations between simulated nodes.
#include "tests/server/cluster/simulated_cluster.hh"

#include <gtest/gtest.h>

namespace wirebird::worker {
namespace {

using namespace std::chrono_literals;

class three_nodes : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster.play_until([&] { return cluster.has_all_connections(); }));
  }

  cluster_client& subscribe(std::size_t node, const std::string& subject, std::size_t& count,
                            std::uint64_t bytes_per_second = 0) {
    cluster_client& made = cluster.connect(node, "SUB " + subject + " 1\r\n");
    made.on_message = [&count](std::string_view, std::string_view, instant) { ++count; };
    made.bytes_per_second = bytes_per_second;
    cluster.play(50ms);
    return made;
  }
  /// Publishes messages of 2 kB.
  void flood(cluster_client& from, const std::string& subject, std::size_t count) const {
    for (std::size_t i = 0; i < count; ++i)
      from.publish(subject, std::string(2000, 'x'), cluster.now());
  }
  duration time_until(const std::function<bool()>& condition) {
    const instant begin = cluster.now();
    EXPECT_TRUE(cluster.play_until(condition));
    return cluster.now() - begin;
  }
  void freeze(std::size_t node, duration length) {
    std::ranges::fill(cluster.nodes[node]->stalled_until, cluster.now() + length);
  }

  std::size_t slow = 0;
  std::size_t fast = 0;
  simulated_cluster cluster{1, {3, 3, 2}};
};

TEST_F(three_nodes, only_the_publisher_of_a_slow_subscriber_waits) {
  subscribe(1, "slow", slow, 5'000'000);
  subscribe(1, "fast", fast);
  flood(cluster.connect(0), "slow", 10'000);
  cluster.play(1s);
  EXPECT_LT(cluster.nodes[1]->count(&broker::counters::route_in_msgs), slow + 3000);
  for (int i = 0; i < 6; ++i) flood(cluster.connect(0), "fast", 10);
  EXPECT_LE(time_until([&] { return fast == 60; }), 20ms);
  EXPECT_LT(time_until([&] { return slow == 10'000; }), 4s);
}

TEST_F(three_nodes, a_slow_subscriber_does_not_slow_one_on_a_third_node) {
  subscribe(1, "both", slow, 500'000);
  subscribe(2, "both", fast);
  cluster_client& publisher = cluster.connect(0);
  for (int i = 0; i < 200; ++i, cluster.play(5ms)) flood(publisher, "both", 50);
  EXPECT_LT(time_until([&] { return fast == 10'000; }), 100ms);
}

TEST_F(three_nodes, clients_that_block_each_other_are_not_waited_for_without_end) {
  cluster_client& one = subscribe(0, "one", slow, 50'000'000);
  cluster_client& other = subscribe(1, "other", fast, 50'000'000);
  one.blocks_in_writes = other.blocks_in_writes = true;
  flood(one, "other", 6000);
  flood(other, "one", 6000);
  time_until([&] { return one.backlog() + other.backlog() == 0; });
  EXPECT_GT(cluster.nodes[0]->count(&broker::counters::route_waits_received), 0U);
  EXPECT_TRUE(cluster.nodes[0]->closed_routes.empty());
}

TEST_F(three_nodes, queue_groups_avoid_a_frozen_node_until_it_answers) {
  subscribe(1, "work q", slow);
  subscribe(2, "work q", fast);
  const auto publish_60 = [&](const std::string& subject) {
    for (int i = 0; i < 6; ++i) flood(cluster.connect(0), subject, 10);
    cluster.play(100ms);
  };
  std::size_t sole = 0;
  subscribe(1, "sole q", sole);
  freeze(1, 2s);
  cluster.play(1300ms);
  publish_60("work");
  EXPECT_EQ(fast, 60U);
  publish_60("sole");
  cluster.play(800ms);
  publish_60("work");
  time_until([&] { return sole == 60 && slow + fast == 120; });
  EXPECT_GT(slow, 10U);
  EXPECT_TRUE(cluster.nodes[0]->closed_routes.empty());
}

TEST_F(three_nodes, the_last_messages_of_a_node_that_shuts_down_arrive) {
  subscribe(1, "last", fast);
  // The route ends while the other workers have not read their data connections.
  for (const broker::route_summary& each : cluster.nodes[1]->connections())
    if (each.peer_id == cluster.nodes[0]->name && each.flow.route != each.identity.id &&
        each.flow.worker != 0)
      cluster.nodes[1]->stalled_until[each.flow.worker] = cluster.now() + 200ms;
  for (int i = 0; i < 9; ++i) flood(cluster.connect(0), "last", 10);
  cluster.play(20ms);
  cluster.restart(0, false);
  time_until([&] { return fast == 90; });
}

TEST(simulated_nodes, open_their_data_connections_after_a_time_of_refusals) {
  simulated_cluster cluster(1, {3, 3});
  ASSERT_TRUE(cluster.play_until([&] { return cluster.has_all_routes(); }));
  cluster.nodes[0]->set_refusing(true);
  cluster.play(10s);
  ASSERT_FALSE(cluster.has_all_connections());
  cluster.nodes[0]->set_refusing(false);
  EXPECT_TRUE(cluster.play_until([&] { return cluster.has_all_connections(); }));
}

}  // namespace
}  // namespace wirebird::worker
