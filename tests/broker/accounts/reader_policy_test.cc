// The keys `interval` and `max_unsent` of a slow-consumer policy.
#include "tests/broker/accounts/reader_policy.hh"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include <gmock/gmock.h>

namespace wirebird::broker {
namespace {

TEST_F(reader_policy, the_first_value_leaves_at_once_and_the_newest_after_each_interval) {
  use(prices());
  auto reader = subscribed();
  auto writer = cluster.connect("A", 1);
  for (const char* const each : {"a1", "a2", "a3"}) writer.publish("px.a", each);
  writer.publish("px.b", "b1");
  writer.publish("news", "n1");
  writer.publish("news", "n2");
  EXPECT_EQ(got(reader), "a1 b1 n1 n2");
  cluster.advance(99ms);
  EXPECT_EQ(got(reader), "");
  cluster.advance(2ms);
  EXPECT_EQ(got(reader), "a3");
  writer.publish("px.a", "a4");
  writer.publish("px.b", "b2");
  EXPECT_EQ(got(reader), "b2") << "only px.b has been quiet";
  cluster.advance(101ms);
  EXPECT_EQ(got(reader), "a4");
  cluster.advance(101ms);
  EXPECT_EQ(shown().pending_bytes, 0U) << "the state of quiet subjects has expired";
  EXPECT_EQ(shown().flow.totals.conflated, 1U);
  EXPECT_EQ(shown().flow.dropped.messages, 0U);
  EXPECT_EQ(shown().traffic.out_msgs, 7U);
}

TEST_F(reader_policy, a_change_after_a_quiet_interval_does_not_wait_for_the_next_turn) {
  auth::slow_consumer_rule rule = prices();
  rule.interval = 1s;
  use(rule);
  auto reader = subscribed();
  auto other = subscribed();
  auto writer = cluster.connect("A");
  writer.publish("px.a", "a1");
  cluster.advance(10ms);
  writer.publish("px.b", "b1");
  cluster.advance(995ms);
  cluster.advance(15ms);
  writer.publish("px.b", "b2");
  EXPECT_EQ(got(reader), "a1 b1 b2");
  EXPECT_EQ(got(other), "a1 b1 b2");
}

TEST_F(reader_policy, waiting_values_precede_a_closing_error) {
  use(prices());
  auto reader = subscribed();
  auto writer = cluster.connect("A");
  for (const char* const each : {"a1", "a2"}) writer.publish("px.a", each);
  EXPECT_EQ(got(reader), "a1");
  reader.send("NONSENSE\r\n");
  EXPECT_THAT(reader.take(), testing::StartsWith("MSG px.a 1 2\r\na2\r\n-ERR"));
}

TEST_F(reader_policy, readers_that_share_a_value_keep_their_own_terms) {
  use(prices());
  std::vector<tenancy::member> readers;
  readers.reserve(8);
  for (int i = 0; i < 8; ++i) readers.push_back(subscribed());
  readers[2].send("CONNECT {\"verbose\":false,\"echo\":false,\"user\":\"A\",\"pass\":\"A\"}\r\n");
  readers[4].send("CONNECT {\"headers\":false,\"no_responders\":false}\r\n");
  const std::string block = "NATS/1.0\r\nA: b\r\n\r\n";
  for (const char* const each : {"1", "2", "3"}) readers[0].publish("px.a", each, "", block);
  readers[6].send("UNSUB 1\r\n");
  readers[2].publish("px.a", "4", "", block);
  cluster.advance(101ms);
  for (std::size_t i = 0; i < readers.size(); ++i) {
    const std::vector<received> all = readers[i].messages();
    ASSERT_EQ(all.size(), 2U) << i;
    EXPECT_EQ(all[1].payload, i == 2 || i == 6 ? "3" : "4") << i;
    EXPECT_EQ(all[1].headers, i == 4 ? "" : block) << i;
  }
  EXPECT_EQ(shown().flow.totals.conflated, 2U);
  EXPECT_EQ(cluster.worker(0).counts().policy_conflated_msgs.value(), 6 * 2 + 2U);
}

TEST_F(reader_policy, large_values_arrive_whole) {
  use(prices(100'000));
  auto reader = subscribed();
  auto other = subscribed();
  auto writer = cluster.connect("A", 1);
  for (const char each : {'a', 'b', 'c'})
    writer.publish("px.a", std::string(300'000, each), "", "NATS/1.0\r\nA: b\r\n\r\n");
  cluster.advance(101ms);
  for (tenancy::member* const each : {&reader, &other}) {
    const std::vector<received> all = each->messages();
    ASSERT_EQ(all.size(), 2U);
    EXPECT_TRUE(all[1].payload == std::string(300'000, 'c'));
  }
}

TEST_F(reader_policy, requests_and_jobs_have_no_interval_and_keep_the_order_of_their_subject) {
  use(prices());
  auto reader = subscribed("SUB px.a 1\r\nSUB px.job workers 2\r\n");
  auto writer = cluster.connect("A");
  for (const char* const each : {"j1", "j2", "j3"}) writer.publish("px.job", each);
  for (const char* const each : {"v1", "v2"}) writer.publish("px.a", each);
  for (const char* const each : {"r3", "r4"}) writer.publish("px.a", each, "inbox");
  EXPECT_EQ(got(reader), "j1 j2 j3 v1 v2 r3 r4");
}

TEST_F(reader_policy, a_value_neither_overtakes_nor_replaces_a_held_request) {
  use(prices());
  auto reader = subscribed();
  auto writer = cluster.connect("A");
  stall(reader, writer);
  cluster.advance(1ms);
  writer.publish("px.a", "r1", "inbox");
  cluster.advance(1s);
  writer.publish("px.a", "v2");
  writer.publish("px.b", "b");
  reader.send("PING\r\n");
  resume(reader);
  EXPECT_THAT(
      reader.take(),
      testing::EndsWith("px.b 1 1\r\nb\r\nMSG px.a 1 inbox 2\r\nr1\r\nMSG px.a 1 2\r\nv2\r\n"
                        "PONG\r\n"));
}

TEST_F(reader_policy, waiting_values_hold_up_no_other_message) {
  use(prices());
  auto reader = subscribed();
  auto writer = cluster.connect("A");
  reader.on_wire().stalled = true;
  burst(writer, 1000, 500);
  cluster.advance(1s);
  reader.send("PING\r\n");
  for (const char* const each : {"n1", "n2"}) {
    writer.publish("news", each);
    cluster.advance(1s);
  }
  reader.on_wire().drain();  // only what is in the output already
  EXPECT_THAT(reader.take(),
              testing::HasSubstr("PONG\r\nMSG news 1 2\r\nn1\r\nMSG news 1 2\r\nn2\r\n"));
  EXPECT_EQ(shown().flow.dropped.messages, 0U);
}

TEST_F(reader_policy, ping_unsub_and_a_close_release_the_waiting_values) {
  use(prices());
  auto reader = subscribed("SUB px.a 1\r\nSUB px.b 2\r\n");
  auto writer = cluster.connect("A");
  for (const char* const each : {"a1", "a2"}) writer.publish("px.a", each);
  EXPECT_EQ(got(reader), "a1");
  reader.send("PING\r\n");
  EXPECT_EQ(reader.take(), "MSG px.a 1 2\r\na2\r\nPONG\r\n");
  writer.publish("px.a", "a3");
  for (const char* const each : {"b1", "b2"}) writer.publish("px.b", each);
  reader.send("UNSUB 1\r\n");
  EXPECT_EQ(got(reader), "b1 a3");
  reader.on_wire().send_end();
  cluster.settle();
  EXPECT_EQ(got(reader), "b2");
}

TEST_F(reader_policy, the_maximum_of_an_unsub_counts_only_what_the_client_gets) {
  use(prices());
  auto reader = subscribed("SUB px.* 1\r\nUNSUB 1 3\r\n");
  auto writer = cluster.connect("A");
  burst(writer, 20, 2);
  cluster.advance(101ms);
  EXPECT_EQ(got(reader), "1000 1001 1018");
  EXPECT_EQ(shown().subscriptions, 0U);
}

TEST_F(reader_policy, a_subscription_ends_once_whichever_message_is_its_last) {
  use(prices());
  auto writer = cluster.connect("A");
  const std::array<std::string, 4> kinds{"PUB px.a 1\r\nv\r\n", "PUB px.b 1\r\nv\r\n",
                                         "PUB px.a inbox 1\r\nr\r\n", "PUB trade 1\r\nt\r\n"};
  // Every series of three messages in one read, with every maximum that it can reach.
  for (std::size_t series = 0; series < 64; ++series) {
    for (const std::size_t maximum : {1U, 2U, 3U}) {
      const std::string operations = "SUB > 1\r\nUNSUB 1 " + std::to_string(maximum) + "\r\n";
      std::array readers{subscribed(operations), subscribed(operations)};
      writer.send(kinds.at(series % 4) + kinds.at(series / 4 % 4) + kinds.at(series / 16));
      writer.send(kinds[3] + kinds[3] + kinds[3]);
      cluster.advance(101ms);
      EXPECT_EQ(cluster.statistics("A").subscriptions, 0U) << series;
      for (tenancy::member& each : readers) {
        EXPECT_EQ(each.messages().size(), maximum) << series;
        each.on_wire().reset();
      }
    }
  }
}

TEST_F(reader_policy, the_end_of_an_interval_ends_a_stalled_subscription_with_its_maximum) {
  use(prices());
  auto reader = subscribed("SUB px.big 1\r\nSUB px.a 2\r\nUNSUB 2 2\r\n");
  auto writer = cluster.connect("A");
  writer.publish("px.a", "a1");
  reader.on_wire().stalled = true;
  writer.publish("px.big", std::string(2000, 'b'));
  writer.publish("px.big", "b2");
  cluster.advance(101ms);
  for (const char* const each : {"a2", "a3"}) writer.publish("px.a", each);
  reader.send("CONNECT {\"echo\":false}\r\n");  // both subscriptions move to other tables
  use({});
  writer.publish("px.a", "a4");
  resume(reader);
  EXPECT_EQ(std::ranges::count(reader.messages(), "px.a", &received::subject), 2);
}

TEST_F(reader_policy, max_pending_bounds_the_values_and_the_rest_is_counted_and_reported) {
  auth::slow_consumer_rule rule = prices(10'000);
  rule.report_loss = true;
  use(rule);
  auto reader = subscribed();
  auto writer = cluster.connect("A");
  burst(writer, 1000, 1000);
  EXPECT_LE(shown().pending_bytes, 10'000U);
  const std::size_t dropped = shown().flow.dropped.messages;
  EXPECT_GT(dropped, 900U);
  const std::string first = got(reader);
  EXPECT_EQ(shown().traffic.out_msgs, 1000 - dropped);
  cluster.advance(1s);
  writer.publish("px.new", "new");
  EXPECT_THAT(first + got(reader), testing::HasSubstr("[" + std::to_string(dropped) + "]"));
  EXPECT_EQ(shown().flow.totals.unreported, 0U);
}

TEST_F(reader_policy, a_reload_loses_no_value_and_lets_none_go_backwards) {
  use({.policy = slow_consumer_policy::drop_oldest, .max_unsent = 1024});
  auto reader = subscribed();
  auto writer = cluster.connect("A");
  stall(reader, writer);
  writer.publish("px.a", "0");
  writer.publish("px.a", "1", "inbox");
  use(prices());
  writer.publish("px.a", "2");
  resume(reader);
  EXPECT_EQ(got(reader), "ffff 0 1 2");
  writer.publish("px.a", "3");
  use(prices());
  EXPECT_EQ(got(reader), "") << "the rule is the same";
  use({});
  writer.publish("px.a", "4");
  EXPECT_EQ(got(reader), "3 4");
}

TEST_F(reader_policy, max_unsent_spares_a_burst_but_not_a_reader_that_has_stopped) {
  use({.policy = slow_consumer_policy::keep_last, .max_unsent = 1024});
  auto reader = subscribed();
  auto writer = cluster.connect("A");
  burst(writer, 5000);
  EXPECT_EQ(reader.messages().size(), 5000U);
  reader.on_wire().stalled = true;
  burst(writer, 5000);
  cluster.advance(30ms);
  resume(reader);
  const std::vector<received> all = reader.messages();
  ASSERT_LT(all.size(), 60U);
  EXPECT_EQ(all.back().payload, "5999");
  EXPECT_EQ(shown().flow.dropped.messages, 5000 - all.size());
  EXPECT_EQ(shown().flow.totals.replaced, 5000 - all.size());
}

}  // namespace
}  // namespace wirebird::broker
