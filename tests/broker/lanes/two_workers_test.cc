// Two brokers and the lanes between them: cases that a random simulation seldom meets.
#include "tests/broker/lanes/two_workers.hh"

#include "dataplane/broker/lanes/worker_links.hh"
#include "dataplane/broker/limits.hh"

#include <atomic>
#include <string>
#include <thread>
#include <vector>

namespace wirebird::broker {
namespace {

// A message published `count` times, and what a subscriber then receives. Others between them,
// which have no subscriber, make each a record of its own, so that the receiver needs several
// iterations.
std::string published(int count) {
  std::string text;
  for (int i = 0; i < count; ++i) text += "PUB a 1\r\nx\r\nPUB other 0\r\n\r\n";
  return text;
}
std::string delivered(int count) {
  std::string text;
  for (int i = 0; i < count; ++i) text += "MSG a 1 1\r\nx\r\n";
  return text;
}

TEST_F(two_workers, request_to_vanished_subscriber_gets_503) {
  client taker = there.connect_quiet();
  client asker = here.connect_quiet();
  taker.send("SUB service 1\r\n");
  asker.send("SUB inbox 9\r\n");
  settle();
  // At the same time, one worker removes the subscription and the other sends a message for it.
  there.begin_step();
  asker.send("PUB service inbox 2\r\nhi\r\n");
  taker.on_wire().reset();
  there.end_step();
  EXPECT_EQ(asker.take(), "");
  settle();
  EXPECT_EQ(asker.take(), no_responders);
  EXPECT_EQ(taker.take(), "");
}

TEST_F(two_workers, pong_follows_the_503) {
  client taker = there.connect_quiet();
  client asker = here.connect_quiet();
  taker.send("SUB service 1\r\nUNSUB 1 1\r\n");
  asker.send("SUB inbox 9\r\n");
  settle();
  EXPECT_EQ(asker.ask("PING\r\n"), "PONG\r\n");
  // The second request leaves before this worker learns that the first one ended the subscription.
  asker.on_wire().send("PUB service inbox 1\r\n1\r\nPUB service inbox 1\r\n2\r\nPING\r\n");
  here.settle();
  EXPECT_EQ(asker.take(), "");
  settle();
  EXPECT_EQ(asker.take(), std::string(no_responders) + "PONG\r\n");
  EXPECT_EQ(taker.take(), "MSG service 1 inbox 1\r\n1\r\n");
}

TEST_F(two_workers, late_503_meets_later_subscriptions_unless_a_ping_is_between) {
  for (const bool pings : {false, true}) {
    client taker = there.connect_quiet();
    client asker = here.connect_quiet();
    taker.send("SUB service 1\r\nUNSUB 1 1\r\n");
    settle();
    asker.on_wire().send("PUB service 0\r\n\r\nPUB service inbox 0\r\n\r\n" +
                         std::string(pings ? "PING\r\n" : "") + "SUB inbox 9\r\n");
    here.settle();
    settle();
    EXPECT_EQ(asker.take(), pings ? "PONG\r\n" : no_responders);
  }
}

TEST_F(two_workers, request_with_a_remaining_member_gets_no_503) {
  client taker = there.connect_quiet();
  client stays = there.connect_quiet();
  client asker = here.connect_quiet();
  taker.send("SUB service 1\r\n");
  stays.send("SUB service 1\r\n");
  asker.send("SUB inbox 9\r\n");
  settle();
  here.begin_step();
  taker.send("UNSUB 1\r\n");
  asker.on_wire().send_admitted("PUB service inbox 2\r\nhi\r\n");
  here.end_step();
  settle();
  EXPECT_EQ(asker.take(), "");
  EXPECT_EQ(stays.take(), "MSG service 1 inbox 2\r\nhi\r\n");
}

TEST_F(two_workers,
       what_a_group_does_not_take_any_more_is_not_passed_on_by_one_that_has_shut_down) {
  client taker = there.connect_quiet();
  client writer = here.connect_quiet();
  taker.send("SUB a q 1\r\n");
  settle();
  writer.on_wire().send("PUB a 5000\r\n" + std::string(5000, 'x') + "\r\n");
  here.settle();
  there.broker_->shutdown(there.now);
  settle();
  EXPECT_EQ(there.counts().queue_members_vanished.value(), 1U);
  EXPECT_EQ(there.counts().queue_messages_lost.value(), 1U);
  EXPECT_EQ(there.counts().worker_messages_sent.value(), 0U);
}

TEST_F(two_workers, closed_client_finds_none_of_its_subscriptions_on_another_worker) {
  client taker = there.connect_quiet();
  client asker = here.connect_quiet();
  taker.send("SUB service 1\r\nSUB service q 2\r\n");
  asker.send("SUB inbox 9\r\n");
  settle();
  std::string answer;
  taker.on_wire().on_close = [&] { answer = asker.ask("PUB service inbox 2\r\nhi\r\n"); };
  taker.on_wire().send_end();
  there.settle();
  EXPECT_EQ(answer, no_responders);
  EXPECT_EQ(here.counts().worker_messages_sent.value(), 0U);
}

TEST_F(two_workers, pong_follows_all_messages_published_before) {
  client reader = there.connect_quiet();
  client writer = here.connect_quiet();
  reader.send("SUB a 1\r\n");
  settle();
  // More than a worker reads from a lane in one iteration.
  constexpr int count = 600;
  EXPECT_EQ(writer.ask(published(count) + "PING\r\n"), "PONG\r\n");
  reader.on_wire().send("PING\r\n");
  there.settle();
  EXPECT_EQ(reader.take(), delivered(count) + "PONG\r\n");
}

// After a stall, a worker reads a full lane at once.
TEST_F(two_workers, a_lane_refers_to_no_more_payload_than_a_subscriber_can_take) {
  client reader = there.connect_quiet();
  client writer = here.connect_quiet();
  reader.send("SUB a 1\r\n");
  settle();
  constexpr std::size_t size = 65536;
  constexpr std::size_t count = 100;
  const std::string message = " 65536\r\n" + std::string(size, 'x') + "\r\n";
  for (std::size_t i = 0; i < count; ++i) writer.on_wire().send("PUB a" + message);
  writer.on_wire().send("PING\r\n");
  here.settle();
  EXPECT_EQ(here.counts().worker_messages_sent.value(), referred_bytes_max / size);
  EXPECT_GE(here.counts().worker_queues_full.value(), 1U);
  for (std::size_t i = 0; i < count; ++i) settle();
  EXPECT_EQ(reader.take().size(), count * ("MSG a 1" + message).size());
  EXPECT_EQ(writer.take(), "PONG\r\n");
}

TEST_F(two_workers, draining_client_gets_messages_published_before) {
  client member = there.connect_quiet();
  client writer = here.connect_quiet();
  member.send("SUB a q 1\r\n");
  settle();
  constexpr int count = 600;
  EXPECT_EQ(writer.ask(published(count) + "PING\r\n"), "PONG\r\n");
  member.on_wire().send("UNSUB 1\r\nPING\r\n");
  there.settle();
  settle();
  EXPECT_EQ(member.take(), delivered(count) + "PONG\r\n");
  EXPECT_EQ(there.counts().queue_messages_lost.value(), 0U);
}

TEST_F(two_workers, waiting_unsub_ends_with_the_maximum_or_with_its_client) {
  client limited = there.connect("{}");
  client gone = there.connect_quiet();
  client writer = here.connect_quiet();
  EXPECT_EQ(limited.ask("SUB a 1\r\nUNSUB 1 300\r\n"), "+OK\r\n+OK\r\n");
  gone.send("SUB a 1\r\n");
  settle();
  there.begin_step();
  writer.send(published(1500));
  limited.on_wire().send_admitted("UNSUB 1\r\nPING\r\n");
  gone.on_wire().send_admitted("UNSUB 1\r\n");
  there.end_step();
  EXPECT_EQ(there.counts().pongs_delayed.value(), 2U);
  gone.on_wire().reset();
  settle();
  EXPECT_EQ(limited.take(), delivered(300) + "+OK\r\nPONG\r\n");
}

TEST_F(two_workers, many_unsubs_in_one_piece_wait_together) {
  client member = there.connect_quiet();
  client writer = here.connect_quiet();
  std::string sub;
  std::string unsub;
  for (int i = 1; i <= 50; ++i) {
    sub += "SUB b " + std::to_string(i) + "\r\n";
    unsub += "UNSUB " + std::to_string(i) + "\r\n";
  }
  member.send(sub + "SUB a 1000\r\n");
  settle();
  // Another worker's messages keep arriving meanwhile.
  const auto one_more_turn = [&] {
    there.begin_step();
    writer.send(published(5));
    there.end_step();
  };
  one_more_turn();
  member.on_wire().send_admitted(unsub);
  for (int i = 0; i < 4; ++i) one_more_turn();
  EXPECT_EQ(there.counts().subscriptions_removed.value(), 50U);
  EXPECT_EQ(there.counts().pongs_delayed.value(), 1U);
}

TEST_F(two_workers, client_that_leaves_while_its_pong_waits_delays_no_other) {
  client first = there.connect_quiet();
  client second = there.connect_quiet();
  client writer = here.connect_quiet();
  first.send("SUB a 1\r\n");
  settle();
  there.begin_step();
  writer.send(published(5));
  first.on_wire().send_admitted("PING\r\n");
  there.end_step();
  there.begin_step();
  writer.send(published(5));
  second.on_wire().send_admitted("PING\r\n");
  second.on_wire().poll(there.now);
  EXPECT_EQ(there.counts().pongs_delayed.value(), 2U);
  first.on_wire().reset();
  there.end_step();
  settle();
  EXPECT_EQ(second.take(), "PONG\r\n");
}

TEST_F(two_workers, busy_publisher_leaves_room_on_the_lane_and_fills_less_of_a_congested_one) {
  for (int i = 0; i < 20; ++i) there.connect_quiet().send("SUB wide.* 1\r\n");
  there.connect_quiet().send("SUB a 1\r\n");
  client busy = here.connect_quiet();
  client quiet = here.connect_quiet();
  settle();
  std::string flood;
  for (int i = 0; i < 1500; ++i)
    flood += "PUB wide." + std::to_string(i) + " 300\r\n" + std::string(300, 'x') + "\r\n";
  busy.send(flood);
  ASSERT_TRUE(busy.on_wire().paused);
  quiet.send("PUB a 900\r\n" + std::string(900, 'x') + "\r\n");
  EXPECT_FALSE(quiet.on_wire().paused);
  there.tasks.clock = sim::work_clock(overdue);
  while (there.counts().worker_messages_received.value() < 800) {
    there.step();
    here.settle();
  }
  const crossing::byte_ring& ring = lanes.peers_of(0).others.front().out->ring;
  EXPECT_LT(ring.produced() - ring.consumed(), lane_capacity_bytes / 4);
  EXPECT_TRUE(busy.on_wire().paused);
  const std::uint64_t before = ring.produced();
  here.now += 2ms;
  here.step();
  EXPECT_GT(ring.produced(), before) << "a message that has waited may use the whole lane";
}

TEST_F(two_workers, message_reaches_more_groups_than_one_record_can_name) {
  client member = there.connect_quiet();
  for (int i = 0; i < 300; ++i)
    member.send("SUB a " + std::string(1000, 'q') + std::to_string(i) + " " + std::to_string(i) +
                "\r\n");
  member.send("SUB a plain\r\n");
  settle();
  here.connect_quiet().send("PUB a 0\r\n\r\n");
  settle();
  EXPECT_EQ(there.counts().out_msgs.value(), 301U);
}

options large_payloads() {
  options rules;
  rules.limits.max_payload = 4 << 20U;
  return rules;
}
class of_large_payloads : public two_workers {
 protected:
  of_large_payloads() : two_workers(large_payloads()) {}
};

TEST_F(of_large_payloads, message_of_any_size_fits_on_an_empty_lane) {
  client reader = there.connect_quiet();
  client writer = here.connect_quiet();
  reader.send("SUB a 1\r\n");
  settle();
  constexpr std::size_t size = 3 << 20U;
  static_assert(size > referred_bytes_max);
  const std::string message = " 3145728\r\n" + std::string(size, 'x') + "\r\n";
  writer.on_wire().send("PUB a" + message + "PUB a" + message);
  here.settle();
  EXPECT_EQ(here.counts().worker_messages_sent.value(), 1U);
  settle();
  EXPECT_EQ(reader.take().size(), 2 * ("MSG a 1" + message).size());
}

options one_client() {
  options rules;
  rules.max_connections = 1;
  return rules;
}
class of_one_client : public two_workers {
 protected:
  of_one_client() : two_workers(one_client()) {}
};

TEST_F(of_one_client, max_connections_counts_all_workers) {
  client first = here.connect_quiet();
  client second = there.connect();
  EXPECT_NE(second.take().find("-ERR 'maximum connections exceeded'"), std::string::npos);
  EXPECT_EQ(there.counts().connections_exceeded.value(), 1U);
  first.on_wire().reset();
  here.settle();
  client third = there.connect();
  EXPECT_TRUE(third.is_open());
}

TEST_F(two_workers, a_lower_limit_of_connections_counts_all_workers) {
  client first = here.connect_quiet();
  client second = here.connect_quiet();
  client third = there.connect_quiet();
  settle();
  for (world* const each : {&here, &there})
    each->broker_->apply(one_client(), each->identity, false, each->now);
  settle();
  EXPECT_EQ(here.broker_->open_sessions() + there.broker_->open_sessions(), 1U);
  EXPECT_EQ(ids.open(), 1U);
  EXPECT_NE(here.connect().take().find("-ERR 'maximum connections exceeded'"), std::string::npos);
  for (client* const each : {&first, &second, &third})
    if (each->is_open()) each->on_wire().reset();
  settle();
  EXPECT_EQ(ids.open(), 0U);
  EXPECT_TRUE(there.connect().is_open());
}

TEST(clients_of_all_workers, workers_close_exactly_the_surplus_together) {
  constexpr std::size_t count = 100'000;
  counted_ids ids;
  for (std::size_t i = 0; i < count; ++i) ids.on_opened();
  std::atomic<std::size_t> closed{0};
  std::vector<std::thread> workers;
  for (int i = 0; i < 4; ++i)
    workers.emplace_back([&] {
      while (ids.close_one_above(10)) closed.fetch_add(1);
    });
  for (std::thread& each : workers) each.join();
  EXPECT_EQ(closed.load(), count - 10);
  EXPECT_EQ(ids.open(), 10U);
}

}  // namespace
}  // namespace wirebird::broker
