// What the rules are told: the states of links, the backlogs of consumers, and abnormal closes.
#include "control/daemon/cluster/dial_plan.hh"
#include "control/daemon/monitor/streams/sample.hh"
#include "control/daemon/plane/abnormal_closes.hh"
#include "control/daemon/tier/leaf_roll.hh"

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include <boost/json/serialize.hpp>
#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

using boost::json::array;
using boost::json::object;

/// Samples a consumer every 2 s for so long. returns: the consumer as the last sample has it.
streams::asset consumer_after(int seconds, int first_backlog, int arriving, int taken,
                              const char* stream = "S", int redelivered = 0) {
  streams::sample latest;
  for (int time = 0; time <= seconds; time += 2) {
    const object consumer{{"name", "c"},
                          {"config", object{{"durable_name", "c"}}},
                          {"num_pending", first_backlog + time * (arriving - taken)},
                          {"delivered", object{{"consumer_seq", time * (taken + redelivered)},
                                               {"stream_seq", time * taken}}}};
    const object detail{{"name", stream}, {"consumer_detail", array{consumer}}};
    const object account{{"stream_detail", array{detail}}};
    const object response{{"data", object{{"account_details", array{account}}}}};
    latest =
        streams::read_sample(boost::json::serialize(response), latest, 1'000'000 + 1000 * time);
  }
  return latest.consumers.at(0);
}

TEST(consumers, are_judged_by_the_age_of_their_oldest_waiting_message) {
  using enum streams::condition;
  const streams::asset slow = consumer_after(60, 0, 15, 2);
  EXPECT_EQ(slow.state, behind);
  EXPECT_NEAR(static_cast<double>(slow.waiting_ms), 52'000, 2000);
  EXPECT_EQ(consumer_after(20, 0, 15, 2).state, ok);
  // Each of these messages waits for a second.
  EXPECT_EQ(consumer_after(120, 5000, 5000, 5000).state, ok);
  EXPECT_EQ(consumer_after(40, 1, 0, 0).state, behind);
  EXPECT_EQ(consumer_after(40, 5, 0, 0, "S", 10).state, behind);
  // A device may be asleep.
  EXPECT_EQ(consumer_after(40, 5, 0, 0, "$MQTT_msgs").state, ok);
  EXPECT_EQ(consumer_after(40, 1000, 0, 0, "$MQTT_msgs").state, behind);
}

TEST(abnormal_closes, outlast_routine_ones_and_those_of_other_reasons) {
  using row = abnormal_closes::row;
  const auto closed_for = [](std::uint64_t cid, std::string_view reason) {
    row made{};
    made.cid = cid;
    made.stop_ns = static_cast<std::int64_t>(cid);
    made.reason.assign(reason);
    return made;
  };
  abnormal_closes kept;
  for (int twice = 0; twice < 2; ++twice) {
    kept.add(closed_for(1, "Slow Consumer (Pending Bytes)"));
    for (std::uint64_t cid = 2; cid < 200; ++cid)
      kept.add(closed_for(cid, "Authentication Failure"));
  }
  EXPECT_EQ(kept.slow_consumers(1).size(), 1U);
  EXPECT_TRUE(kept.slow_consumers(2).empty());
  std::vector<row> ring{closed_for(199, "Authentication Failure")};
  for (std::uint64_t cid = 200; cid < 299; ++cid) ring.push_back(closed_for(cid, "Client Closed"));
  kept.restore(ring, 100);
  ASSERT_EQ(ring.size(), 100U);
  EXPECT_EQ(ring.front().cid, 1U);
  EXPECT_EQ(ring.back().cid, 298U);
  EXPECT_EQ(ring[abnormal_closes::rows_per_reason].cid, 199U);
  EXPECT_TRUE(std::ranges::is_sorted(ring, {}, &row::stop_ns));
}

TEST(leaf_roll, a_leaf_node_without_a_name_returns_by_its_address) {
  const auto list = [](char letter, bool has_edge) {
    array all{object{{"name", 'N' + std::string(55, letter)}, {"ip", "10.0.0.7"}}};
    if (has_edge) all.push_back(object{{"name", "edge"}});
    return boost::json::value(object{{"leafs", all}});
  };
  tier::leaf_roll roll;
  roll.update(list('A', true), 1);
  roll.update(list('B', false), 2);
  roll.update(list('B', false), 3);
  EXPECT_EQ(roll.lost(), (tier::leaf_roll::times{{"edge", 2}}));
  roll.update(list('B', false),
              3 + std::chrono::nanoseconds(tier::leaf_roll::lost_time_max).count());
  EXPECT_TRUE(roll.lost().empty());
}

TEST(route_state, follows_the_addresses_of_a_name) {
  using enum link_state::condition;
  const host_port route{"nats", 6222};
  instant now{};
  cluster_settings settings;
  settings.server_id = "us";
  settings.listen = {"10.0.0.1", 6222};
  settings.routes = {route};
  dial_plan plan(1, 0);
  plan.configure(settings, now);
  EXPECT_EQ(plan.state_of(route).state, connecting);
  static_cast<void>(plan.take_due(now));
  plan.on_resolved("nats", {}, now);
  EXPECT_EQ(plan.state_of(route).error, "cannot look up the host");
  now += std::chrono::seconds(5);
  static_cast<void>(plan.take_due(now));
  plan.on_resolved("nats", {"10.0.0.1", "10.0.0.2", "10.0.0.3"}, now);
  const std::vector<dial_plan::due_dial> dials = plan.take_due(now).dials;
  ASSERT_EQ(dials.size(), 3U);
  plan.on_identified(dials[0].dial, "us");
  EXPECT_EQ(plan.state_of(route).state, self);
  plan.note_error(dials[2].dial, "", "Connection refused");
  EXPECT_EQ(plan.state_of(route).state, down);
  EXPECT_FALSE(plan.state_of(route).was_connected);
  plan.on_connected("peer", dials[1].address);
  EXPECT_EQ(plan.state_of(route).state, up);
  plan.note_error(0, "peer", "Stale Connection");
  plan.on_lost("peer", dials[1].address, false, true, false, now);
  const link_state lost = plan.state_of(route);
  EXPECT_EQ(lost.state, down);
  EXPECT_EQ(lost.error, "Stale Connection");
  EXPECT_EQ(lost.peer_id, "peer");
  EXPECT_EQ(lost.down_since, now);
}

}  // namespace
}  // namespace wirebird::control
