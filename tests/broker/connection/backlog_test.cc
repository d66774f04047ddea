// The limit of all output together: which clients are closed at it, and which are not.
#include "tests/broker/world.hh"

#include <string>
#include <vector>

namespace wirebird::broker {
namespace {

constexpr std::size_t mib = 1024 * 1024;

/// Shares of 8 MiB: output 4 MiB, partial messages 3 MiB, partial lines 512 KiB.
world_options small_arena() {
  world_options given;
  given.arena_bytes = 8 * mib;
  given.rules.limits.max_payload = 512 * 1024;
  return given;
}

class backlog : public testing::Test {
 protected:
  client subscriber(const std::string& subject) {
    client made = around.connect_quiet();
    made.send("SUB " + subject + " 1\r\n");
    return made;
  }
  void publish(const std::string& subject, int count, std::size_t size = 1000) {
    std::string text;
    for (int i = 0; i < count; ++i)
      text +=
          "PUB " + subject + " " + std::to_string(size) + "\r\n" + std::string(size, 'x') + "\r\n";
    writer.send(text);
    if (writer.on_wire().paused) around.advance(2ms);  // it checks which readers keep up
  }
  world around{small_arena()};
  client writer = around.connect_quiet();
};

TEST_F(backlog, thousands_of_stopped_readers_stay_within_the_limit_and_cost_others_nothing) {
  std::vector<client> army;
  for (int i = 0; i < 50; ++i) {
    army.push_back(subscriber("a"));
    army.back().on_wire().stalled = true;
  }
  client good = subscriber("a");
  std::size_t got = 0;
  for (int i = 0; i < 400; ++i) {
    publish("a", 1);
    around.advance(10ms);
    ASSERT_LE(around.memory.used_bytes(), 4 * mib);
    const std::string text = good.take();
    for (std::size_t at = text.find("MSG "); at != std::string::npos;
         at = text.find("MSG ", at + 1))
      ++got;
  }
  EXPECT_EQ(got, 400U) << "every message";
  EXPECT_TRUE(good.is_open());
  EXPECT_GT(around.counts().slow_consumers_output_limit.value(), 0U);
  EXPECT_EQ(around.counts().deliveries_no_memory.value(), 0U);
  EXPECT_EQ(around.events.last_reason, "Slow Consumer (Pending Bytes)");
  EXPECT_EQ(around.events.last_slow.limit_bytes, 0U) << "max_pending is not the cause";
}

TEST_F(backlog, stopped_reader_with_the_largest_backlog_is_closed_first) {
  static_cast<void>(subscriber(">"));  // keeps up, so no publisher waits for the others
  client small = subscriber("small");
  client large = subscriber("large");
  small.on_wire().stalled = large.on_wire().stalled = true;
  publish("small", 500);
  publish("large", 2500);
  around.advance(200ms);
  client fresh = subscriber("fresh");
  fresh.on_wire().stalled = true;
  for (int i = 0; i < 2500 && large.is_open(); ++i) publish("fresh", 1);
  EXPECT_FALSE(large.is_open());
  EXPECT_TRUE(small.is_open()) << "less than half of the worst";
  EXPECT_TRUE(fresh.is_open()) << "not stuck yet";
  EXPECT_EQ(around.counts().slow_consumers_output_limit.value(), 1U);
}

TEST_F(backlog, steady_reader_with_the_largest_backlog_outlasts_readers_that_have_just_stopped) {
  static_cast<void>(subscriber(">"));  // keeps up, so no publisher waits for the others
  client steady = subscriber("steady");
  steady.on_wire().stalled = true;
  publish("steady", 500);
  around.advance(200ms);
  steady.on_wire().stalled = false;
  publish("steady", 1);
  steady.on_wire().stalled = true;
  publish("steady", 2500);
  for (const char* const subject : {"a", "b", "c", "d", "e", "f"}) {
    subscriber(subject).on_wire().stalled = true;
    publish(subject, 500);
  }
  EXPECT_GT(around.counts().slow_consumers_output_limit.value(), 0U);
  EXPECT_TRUE(steady.is_open());
}

TEST_F(backlog, half_messages_and_lines_have_limits_of_their_own) {
  std::vector<client> half;
  for (int i = 0; i < 8; ++i) {
    half.push_back(around.connect_quiet());
    half.back().on_wire().send("PUB a 400000\r\n" + std::string(399'000, 'x'));
  }
  around.settle();
  const std::size_t messages = around.memory.used_bytes();
  EXPECT_LE(messages, 3 * mib);
  EXPECT_GE(messages, 4 * 399'000U) << "the rest is for smaller and faster messages";
  const std::uint64_t waits = around.counts().reads_paused_no_memory.value();
  EXPECT_GT(waits, 0U);
  for (int i = 0; i < 300; ++i) {
    half.push_back(around.connect_quiet());
    half.back().on_wire().send("SUB somewh");
  }
  around.settle();
  EXPECT_EQ(around.memory.used_bytes() - messages, mib / 2);
  EXPECT_EQ(around.counts().reads_paused_no_memory.value() - waits, 300 - 128U);

  client good = subscriber("b");
  for (int i = 0; i < 10; ++i) publish("b", 10);
  EXPECT_EQ(good.take().size(), 100 * 1016U) << "output has its share";
}

TEST_F(backlog, unfinished_line_closes_when_others_need_its_memory) {
  std::vector<client> drip;
  for (int i = 0; i < 128; ++i) {
    drip.push_back(around.connect_quiet());
    drip.back().on_wire().send("SUB somewh");
  }
  around.advance(20s);
  EXPECT_TRUE(drip.front().is_open()) << "no other client needs its memory";
  client good = around.connect_quiet();
  good.on_wire().send("SUB b");
  around.settle();
  good.on_wire().send(" 1\r\nPING\r\n");
  around.advance(100ms);
  EXPECT_GT(around.counts().partial_messages_evicted.value(), 0U);
  EXPECT_NE(good.take().find("PONG\r\n"), std::string::npos);
  EXPECT_TRUE(good.is_open());
}

/// The number of bytes after which the text of a half message is cut in two.
class half_message : public backlog, public testing::WithParamInterface<std::size_t> {};

TEST_P(half_message, closes_when_others_need_its_memory) {
  const std::string text = "PUB a 60000\r\nx";
  std::vector<client> drip;
  for (int i = 0; i < 60; ++i) {
    drip.push_back(around.connect_quiet());
    drip.back().on_wire().send(text.substr(0, GetParam()));
    around.settle();
    drip.back().on_wire().send(text.substr(GetParam()));
    around.settle();
  }
  around.advance(10s);
  EXPECT_GT(around.counts().partial_messages_evicted.value(), 0U);
  client good = subscriber("b");
  publish("b", 1);
  EXPECT_NE(good.take().find("MSG b"), std::string::npos);
}

INSTANTIATE_TEST_SUITE_P(cut_anywhere, half_message, testing::Range<std::size_t>(0, 14));

TEST_F(backlog, gathered_payload_counts_as_output_after_publishing) {
  client slow = subscriber("a");
  client second = subscriber("a");
  slow.on_wire().stalled = second.on_wire().stalled = true;
  writer.on_wire().send("PUB a 300000\r\n" + std::string(100'000, 'x'));
  around.settle();
  writer.on_wire().send(std::string(200'000, 'x') + "\r\n");
  around.settle();
  EXPECT_GE(around.memory.used_bytes(), 300'000U);
  // The whole share for partial messages is free again: another four fit at once.
  std::vector<client> others;
  for (int i = 0; i < 4; ++i) {
    others.push_back(around.connect_quiet());
    others.back().on_wire().send("PUB b 400000\r\n" + std::string(399'000, 'x'));
  }
  around.settle();
  EXPECT_EQ(around.counts().reads_paused_no_memory.value(), 0U);
}

/// Clients that ask and never read: what each of them asks.
class unread_replies : public backlog, public testing::WithParamInterface<const char*> {};

TEST_P(unread_replies, close_their_clients_and_cost_others_nothing) {
  const std::string asked = GetParam();
  std::string many;
  while (many.size() < 100'000) many += asked;
  std::vector<client> deaf;
  for (int i = 0; i < 60; ++i) {
    deaf.push_back(around.connect_quiet());
    deaf.back().send("SUB inbox 1\r\n");
    deaf.back().on_wire().stalled = true;
  }
  client good = subscriber("good");
  for (int round = 0; round < 40; ++round) {
    for (client& each : deaf)
      if (each.is_open()) each.on_wire().send(many);
    around.advance(100ms);
    publish("good", 1);
    ASSERT_NE(good.take().find("MSG good"), std::string::npos) << round;
    ASSERT_EQ(good.ask("PING\r\n"), "PONG\r\n") << round;
  }
  EXPECT_GT(around.counts().slow_consumers_output_limit.value(), 0U);
}

INSTANTIATE_TEST_SUITE_P(to, unread_replies,
                         testing::Values("PING\r\n", "PUB none inbox 0\r\n\r\n"));

/// Output has reached its share, and no client can be closed yet: each holds little and has waited
/// for less than eviction_wait_min.
class full_output : public backlog {
 protected:
  full_output() {
    responder.send("SUB ask 1\r\n");
    asker.send("SUB inbox 1\r\n");
    for (int i = 0; i < 110; ++i) add_deaf_one();
    EXPECT_GT(around.memory.used_bytes() + around.options_.rules.limits.max_payload,
              4 * mib - 256 * 1024U);
  }
  ~full_output() override {
    EXPECT_EQ(around.counts().slow_consumers_output_limit.value(), 0U);
    EXPECT_LE(around.memory.used_bytes(), 9 * mib / 2) << "its share and what is spare";
  }
  void add_deaf_one() {
    const std::string subject = "deaf" + std::to_string(deaf.size());
    deaf.push_back(subscriber(subject));
    deaf.back().on_wire().stalled = true;
    publish(subject, 25);
  }
  [[nodiscard]] std::uint64_t lost() const { return around.counts().deliveries_no_memory.value(); }

  client responder = around.connect_quiet();
  client asker = around.connect_quiet();
  std::vector<client> deaf;
};

TEST_F(full_output, costs_a_subscriber_that_keeps_up_no_message) {
  client good = subscriber("good");
  for (const std::size_t size : {0U, 10U, 1000U, 3000U, 10'000U, 30'000U}) {
    publish("good", 20, size);
    const std::string number = std::to_string(size);
    EXPECT_EQ(good.take().size(), 20 * (13 + number.size() + size + 2)) << size;
  }
  EXPECT_EQ(lost(), 0U);
}

TEST_F(full_output, leaves_some_memory_however_many_more_stop_reading) {
  client good = subscriber("good");
  for (int i = 0; i < 150; ++i) {
    add_deaf_one();
    publish("good", 1, 1000);
    ASSERT_EQ(good.take().size(), 1019U) << i;
  }
  EXPECT_GT(lost(), 0U) << "the stopped readers lose messages";
}

TEST_F(full_output, costs_no_request_its_reply) {
  for (int i = 0; i < 100; ++i) {
    asker.send("PUB ask inbox 2\r\nhi\r\n");
    ASSERT_EQ(responder.take(), "MSG ask 1 inbox 2\r\nhi\r\n");
    responder.send("PUB inbox 3\r\nyes\r\n");
    ASSERT_EQ(asker.take(), "MSG inbox 1 3\r\nyes\r\n");
  }
  EXPECT_EQ(asker.ask("PUB none inbox 2\r\nhi\r\n"), support::no_responders_for("none", "inbox 1"));
  EXPECT_EQ(asker.ask("PING\r\n"), "PONG\r\n");
}

TEST_F(full_output, costs_no_message_that_goes_to_many) {
  std::vector<client> good;
  for (int i = 0; i < 100; ++i) good.push_back(subscriber("all"));
  for (const std::size_t size : {100U, 5000U, 20'000U}) {
    publish("all", 3, size);
    around.advance(20ms);
    for (client& each : good)
      ASSERT_EQ(each.take().size(), 3 * (12 + std::to_string(size).size() + size + 2)) << size;
  }
}

}  // namespace
}  // namespace wirebird::broker
