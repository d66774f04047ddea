// The order between publishers of different workers (dataplane/crossing/README.md).
#include "dataplane/crossing/mesh.hh"
#include "dataplane/crossing/records.hh"
#include "tests/broker/world.hh"

#include <string>

namespace wirebird::broker {
namespace {

class publisher_order : public testing::Test {
 protected:
  ~publisher_order() override {
    for (world* const each : {&low, &high, &target}) each->broker_->shutdown(each->now);
    settle();
  }
  world_options at(unsigned worker) {
    world_options given;
    given.place = lanes.peers_of(worker);
    given.ids = &ids;
    given.clock_step = overdue;
    return given;
  }
  void settle() {
    for (int i = 0; i < 20; ++i)
      for (world* const each : {&low, &high, &target}) each->settle();
  }
  client subscribed(world& on, const std::string& subject, int times = 1) {
    client made = on.connect_quiet();
    for (int i = 1; i <= times; ++i)
      made.on_wire().send("SUB " + subject + " " + std::to_string(i) + "\r\n");
    settle();
    return made;
  }
  /// One read of a client of `high`, after which that worker is preempted.
  void read_only(client& from, const std::string& text) {
    from.on_wire().send(text);
    from.on_wire().poll(high.now);
  }
  /// A transport may send output before its flush, for example when an ACK opens the window.
  static std::string take_unflushed(client& to) {
    to.on_wire().drain();
    return to.take();
  }
  void expect_second_message_to_follow(client& reader) {
    on_low.send("PUB a 1\r\n2\r\n");
    target.settle();
    settle();
    EXPECT_EQ(reader.take(), in_order);
  }

  const std::string in_order = "MSG a 1 1\r\n1\r\nMSG a 1 1\r\n2\r\n";
  counted_ids ids;
  crossing::mesh lanes{3};
  world low{at(0)};
  world high{at(1)};
  world target{at(2)};
  client on_low = low.connect_quiet();
  client on_high = high.connect_quiet();
  client on_target = target.connect_quiet();
};

TEST_F(publisher_order, lanes_are_read_by_age) {
  client reader = subscribed(target, "a");
  EXPECT_EQ(on_high.ask("PUB a 1\r\n1\r\nPING\r\n"), "PONG\r\n");
  on_low.send("PUB a 1\r\n2\r\n");
  settle();
  EXPECT_EQ(reader.take(), in_order);
}

TEST_F(publisher_order, input_follows_a_record_that_arrives_within_the_iteration) {
  client reader = subscribed(target, "a");
  target.begin_step();
  EXPECT_EQ(on_high.ask("PUB a 1\r\n1\r\nPING\r\n"), "PONG\r\n");
  on_target.on_wire().send("PUB a 1\r\n2\r\n");
  target.end_step();
  settle();
  EXPECT_EQ(reader.take(), in_order);
}

TEST_F(publisher_order, a_pong_confirms_even_if_it_leaves_before_its_flush) {
  client reader = subscribed(target, "a");
  EXPECT_EQ(on_high.ask("PING\r\n"), "PONG\r\n");
  read_only(on_high, "PUB a 1\r\n1\r\n");
  read_only(on_high, "PING\r\n");
  ASSERT_EQ(take_unflushed(on_high), "PONG\r\n");
  expect_second_message_to_follow(reader);
}

TEST_F(publisher_order, a_later_message_confirms_even_if_it_leaves_before_its_flush) {
  client reader = subscribed(target, "a");
  for (const int subscriptions : {1, 100}) {
    const std::string subject = "later." + std::to_string(subscriptions);
    client witness = subscribed(high, subject, subscriptions);
    read_only(on_high, "PUB a 1\r\n1\r\nPUB " + subject + " 0\r\n\r\n");
    ASSERT_NE(take_unflushed(witness), "");
    expect_second_message_to_follow(reader);
  }
}

TEST_F(publisher_order, a_later_message_confirms_if_it_joins_output_that_awaits_its_flush) {
  client reader = subscribed(target, "a");
  client witness = subscribed(high, "later");
  read_only(witness, "PUB later 0\r\n\r\n");
  read_only(on_high, "PUB a 1\r\n1\r\nPUB later 1\r\nx\r\n");
  ASSERT_TRUE(take_unflushed(witness).ends_with("x\r\n"));
  expect_second_message_to_follow(reader);
}

TEST_F(publisher_order, quiet_reads_without_output_share_one_release) {
  client reader = subscribed(target, "a");
  const crossing::lane_clock& clock = *lanes.peers_of(0).clock;
  const std::uint64_t before = clock.now();
  read_only(on_high, "PUB a 1\r\n1\r\n");
  read_only(on_high, "PUB a 1\r\n2\r\n");
  high.end_step();
  EXPECT_EQ(clock.now(), before + 1);
  target.settle();
  EXPECT_EQ(reader.take(), in_order);
}

TEST_F(publisher_order, input_waits_for_older_records_but_not_for_newer_ones) {
  client reader = subscribed(target, "a");
  subscribed(target, "other");
  const auto fill = [this] {
    for (int i = 0; i < 100; ++i) on_high.send("PUB other 0\r\n\r\n");
  };
  fill();
  on_high.send("PUB a 1\r\n1\r\n");
  on_target.on_wire().send("PUB a 1\r\n2\r\n");
  target.step();
  ASSERT_TRUE(on_target.on_wire().paused);
  fill();
  on_high.send("PUB a 1\r\n3\r\n");
  on_target.on_wire().send("PUB a 1\r\n4\r\n");
  settle();
  EXPECT_EQ(reader.take(), in_order + "MSG a 1 1\r\n3\r\nMSG a 1 1\r\n4\r\n");
}

TEST_F(publisher_order, a_wide_fanout_from_a_lane_delays_only_its_own_subscriptions) {
  subscribed(target, "a.wide", 2000);
  client reader = subscribed(target, "a.*");
  client other = subscribed(target, "b");
  on_high.send("PUB a.wide 0\r\n\r\n");
  on_low.send("PUB a.lane 0\r\n\r\n");
  on_target.on_wire().send("PUB b 0\r\n\r\nPUB a.here 0\r\n\r\n");
  for (int i = 0; i < 3; ++i) target.step();
  EXPECT_EQ(other.take(), "MSG b 1 0\r\n\r\n");
  EXPECT_EQ(reader.take(), "");
  settle();
  EXPECT_EQ(reader.take(), "MSG a.wide 1 0\r\n\r\nMSG a.lane 1 0\r\n\r\nMSG a.here 1 0\r\n\r\n");
}

// The first subscriber gets both messages long before the last one gets any.
TEST_F(publisher_order, repeated_messages_of_a_wide_fanout_confirm_each_other) {
  client first = subscribed(target, "a.wide");
  subscribed(target, "a.wide", 2000);
  client near = subscribed(target, "a.*");
  client far = subscribed(low, "a.*");
  on_target.on_wire().send("PUB a.wide 0\r\n\r\nPUB a.wide 0\r\n\r\nPING\r\n");
  first.on_wire().send("PING\r\n");
  for (int i = 0; i < 3; ++i) {
    for (world* const each : {&target, &low, &high}) each->step();
  }
  const std::string both = "MSG a.wide 1 0\r\n\r\nMSG a.wide 1 0\r\n\r\n";
  ASSERT_EQ(first.take(), both + "PONG\r\n");
  first.on_wire().send("PUB a.seen 0\r\n\r\n");
  settle();
  EXPECT_EQ(near.take(), both + "MSG a.seen 1 0\r\n\r\n");
  EXPECT_EQ(far.take(), both + "MSG a.seen 1 0\r\n\r\n");
}

TEST_F(publisher_order, a_full_lane_holds_back_only_a_message_that_nothing_confirms) {
  client near = subscribed(high, "a");
  client far = subscribed(target, "a");
  std::string burst;
  for (int i = 0; i < 40'000; ++i) burst += "PUB a 1\r\n1\r\n";
  on_high.send(burst);
  ASSERT_GT(high.counts().worker_queues_full.value(), 0U);
  target.settle();
  target.advance(20ms);
  near.on_wire().drain();
  const std::size_t seen = near.take().size();
  EXPECT_GT(seen, 0U);
  EXPECT_LE(seen, far.take().size() + in_order.size() / 2);
  settle();
}

// The sender may be preempted between the lanes of two workers.
TEST_F(publisher_order, a_record_is_not_read_before_its_release) {
  const crossing::peer_workers place = lanes.peers_of(0);
  crossing::lane& out = *place.others.back().out;
  crossing::write(out.reserve(crossing::size_of(crossing::resume{})), crossing::resume{});
  out.commit();
  out.publish(place.clock->now());
  place.clock->release(1);
  target.step();
  EXPECT_LT(out.ring.consumed(), out.ring.produced());
  place.clock->release(0);
  target.step();
  EXPECT_EQ(out.ring.consumed(), out.ring.produced());
}

}  // namespace
}  // namespace wirebird::broker
