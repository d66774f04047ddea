// Full lanes: records wait for room, and none overtakes another.
#include "dataplane/crossing/records.hh"
#include "tests/broker/lanes/two_workers.hh"

#include <string>

namespace wirebird::broker {
namespace {

class small_lanes : public two_workers {
 protected:
  explicit small_lanes(const options& rules = {}) : two_workers(rules, 4096) {}
  // Subscribes until an interest record finds no room; the other worker is stalled meanwhile.
  void fill(client& subscriber) {
    for (int i = 0; here.counts().worker_queues_full.value() == 0 && i < 1000; ++i)
      subscriber.send("SUB $.*." + std::string(100, 'f') + std::to_string(i) + " " +
                      std::to_string(i) + "\r\n");
    ASSERT_EQ(here.counts().worker_queues_full.value(), 1U);
  }
  /// The records that the other worker will read next.
  [[nodiscard]] byte_view next_record() {
    return lanes.peers_of(1).others.front().in->ring.front();
  }
};

TEST_F(small_lanes, message_follows_interest_that_waits_for_room) {
  client reader = there.connect_quiet();
  reader.send("SUB a 1\r\n");
  settle();
  client subscriber = here.connect_quiet();
  client writer = here.connect_quiet();
  fill(subscriber);
  there.step();  // there is room again, but this worker has not noticed yet
  writer.on_wire().send("PUB a 1\r\nx\r\n");
  here.step();
  ASSERT_FALSE(next_record().empty());
  EXPECT_EQ(crossing::kind_of(next_record()), crossing::record_kind::interest);
  settle();
  EXPECT_EQ(reader.take(), "MSG a 1 1\r\nx\r\n");
}

TEST_F(small_lanes, report_of_a_missing_responder_waits_for_room) {
  client asker = there.connect_quiet();
  client service = here.connect_quiet();
  client subscriber = here.connect_quiet();
  asker.send("SUB inbox 9\r\n");
  service.send("SUB * 1\r\n");
  settle();
  there.begin_step();
  service.send("UNSUB 1\r\n");
  fill(subscriber);
  asker.on_wire().send_admitted("PUB service inbox 0\r\n\r\n");
  there.end_step();
  here.step();
  EXPECT_EQ(here.counts().no_responders_delayed.value(), 1U);
  settle();
  EXPECT_EQ(asker.take(), no_responders);
}

TEST_F(small_lanes, subscribing_client_reads_nothing_until_the_lane_has_room) {
  client subscriber = here.connect_quiet();
  fill(subscriber);
  EXPECT_EQ(subscriber.ask("SUB more 9999\r\nPING\r\n"), "");
  EXPECT_EQ(here.counts().worker_queues_full.value(), 1U);
  EXPECT_GT(subscriber.on_wire().unread_bytes(), 0U);
  settle();
  EXPECT_EQ(subscriber.take(), "PONG\r\n");
}

// Another client's PING must wait for an interest change that is not even on the lane.
TEST_F(small_lanes, pong_waits_for_interest_that_waits_for_room) {
  client first = here.connect_quiet();
  client subscriber = here.connect_quiet();
  settle();
  first.send("SUB a q 1\r\n");
  fill(subscriber);
  first.on_wire().send("PING\r\n");
  here.step();
  subscriber.on_wire().send("PING\r\n");
  there.step();
  here.settle();
  EXPECT_EQ(subscriber.take(), "") << "the other worker has not heard of its last subscription";
  settle();
  EXPECT_EQ(subscriber.take(), "PONG\r\n");
  EXPECT_EQ(first.take(), "PONG\r\n");
}

TEST_F(small_lanes, messages_are_on_the_lane_before_the_pong) {
  client reader = there.connect_quiet();
  client writer = here.connect_quiet();
  reader.send("SUB a 1\r\n");
  settle();
  std::string seen;
  writer.on_wire().on_flush = [&] {
    there.settle();
    seen += reader.take();
  };
  EXPECT_EQ(writer.ask("PUB a 1\r\nx\r\nPING\r\n"), "PONG\r\n");
  EXPECT_EQ(seen, "MSG a 1 1\r\nx\r\n");
  writer.on_wire().on_flush = {};
}

TEST_F(small_lanes, message_back_from_a_vanished_member_obeys_echo) {
  client taker = there.connect_quiet();
  client writer = here.connect(R"({"verbose":false,"echo":false})");
  taker.send("SUB a q 1\r\n");
  writer.send("SUB a q 1\r\n");
  settle();
  here.begin_step();
  taker.send("UNSUB 1\r\n");
  writer.on_wire().send_admitted("PUB a 1\r\nx\r\n");
  here.end_step();
  settle();
  EXPECT_EQ(there.counts().queue_members_vanished.value(), 1U);
  EXPECT_EQ(here.counts().queue_messages_lost.value(), 1U);
  EXPECT_EQ(writer.take(), "");
}

// The lane back to the publisher's worker is full when the chosen member turns out to be gone.
TEST_F(small_lanes, redirected_messages_wait_for_room) {
  client leaver = there.connect_quiet();
  client subscriber = there.connect_quiet();
  client writer = here.connect_quiet();
  client successor = here.connect_quiet();
  leaver.send("SUB a q 1\r\n");
  settle();
  here.begin_step();
  leaver.send("UNSUB 1\r\n");
  for (int i = 0; there.counts().worker_queues_full.value() == 0 && i < 1000; ++i)
    subscriber.send("SUB $.*.f" + std::to_string(i) + " " + std::to_string(i) + "\r\n");
  std::string input;
  std::string expected;
  for (const std::size_t size : {1U, 5000U, 2U, 300U, 6000U, 3U}) {
    const std::string body = std::to_string(size) + "\r\n" + std::string(size, 'x') + "\r\n";
    input += "PUB a " + body;
    expected += "MSG a 1 " + body;
  }
  writer.on_wire().send_admitted(input);
  here.end_step();
  there.settle();
  EXPECT_EQ(there.counts().queue_members_vanished.value(), 6U);
  EXPECT_FALSE(there.broker_->is_settled());
  successor.send("SUB a q 1\r\n");
  settle();
  EXPECT_EQ(there.counts().queue_messages_lost.value(), 0U);
  EXPECT_EQ(successor.take(), expected);
  EXPECT_TRUE(there.broker_->is_settled());
}

// The publisher's worker never reads its lane, so it keeps choosing the member that has gone.
TEST_F(small_lanes, waiting_redirects_are_bounded_and_the_excess_is_counted) {
  client leaver = there.connect_quiet();
  client writer = here.connect_quiet();
  client successor = here.connect_quiet();
  leaver.send("SUB a q 1\r\n");
  settle();
  leaver.send("UNSUB 1\r\n");
  const std::string body = "1000\r\n" + std::string(1000, 'x') + "\r\n";
  std::size_t sent = 0;
  for (; there.counts().queue_messages_lost.value() == 0; ++sent) {
    ASSERT_LT(sent * body.size(), 8U << 20U);
    here.tasks.begin(here.now);
    writer.on_wire().send_admitted("PUB a " + body);
    here.end_step();
    there.settle();
  }
  EXPECT_GT(sent * body.size(), 6U << 20U) << "each record also has a header";
  here.tasks.begin(here.now);
  successor.on_wire().send_admitted("SUB a q 1\r\n");
  here.end_step();
  for (std::size_t i = 0; i < sent && !there.broker_->is_settled(); ++i) settle();
  settle();
  EXPECT_EQ(successor.take().size(), (sent - 1) * ("MSG a 1 " + body).size());
  EXPECT_EQ(there.counts().queue_messages_lost.value(), 1U);
}

options little_pending() {
  options rules;
  rules.max_pending = 1000;
  return rules;
}
class of_little_pending : public small_lanes {
 protected:
  of_little_pending() : small_lanes(little_pending()) {}
};

TEST_F(of_little_pending, slow_consumer_closed_here_gets_nothing_after_reconnecting_elsewhere) {
  client taker = there.connect_quiet();
  client writer = there.connect_quiet();
  client asker = here.connect_quiet();
  // The message that exceeds max_pending is also the last one of the first subscription's maximum.
  taker.send("SUB service 1\r\nUNSUB 1 1\r\nSUB service q 2\r\nSUB service 3\r\nSUB first 4\r\n");
  asker.send("SUB inbox 9\r\n");
  settle();
  std::string answer;
  taker.on_wire().stalled = true;
  taker.on_wire().on_close = [&] { answer = asker.ask("PUB service inbox 2\r\nhi\r\n"); };
  writer.send("PUB first 1\r\nx\r\n");
  there.advance(6s);  // it has stopped reading, so its publisher does not wait
  writer.send("PUB service 2000\r\n" + std::string(2000, 'x') + "\r\n");
  EXPECT_FALSE(taker.is_open());
  EXPECT_EQ(answer, support::no_responders_for("service", "inbox 9"));
  EXPECT_EQ(here.counts().worker_messages_sent.value(), 0U);
}

}  // namespace
}  // namespace wirebird::broker
