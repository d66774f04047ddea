// Publishers wait for slow subscribers, as long as those make progress and cost others nothing.
#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/limits.hh"
#include "tests/broker/lanes/two_workers.hh"

#include <functional>
#include <string>
#include <vector>

namespace wirebird::broker {
namespace {

constexpr std::uint64_t pending_max = 64 * 1024;  // counts as slow above 48 KiB

std::string messages(int count, std::size_t size = 1000, const std::string& subject = "a") {
  std::string text;
  for (int i = 0; i < count; ++i)
    text +=
        "PUB " + subject + " " + std::to_string(size) + "\r\n" + std::string(size, 'x') + "\r\n";
  return text;
}

std::size_t count_in(const std::string& text) {
  std::size_t found = 0;
  for (std::size_t at = text.find("MSG "); at != std::string::npos; at = text.find("MSG ", at + 1))
    ++found;
  return found;
}

options small_pending() {
  options rules;
  rules.max_pending = pending_max;
  return rules;
}

/// Publishers on one worker, subscribers on the same or on another one.
class lagging_subscriber : public two_workers, public testing::WithParamInterface<bool> {
 protected:
  lagging_subscriber() : two_workers(small_pending()) {}
  [[nodiscard]] world& readers_side() { return GetParam() ? there : here; }

  client subscriber() {
    client made = readers_side().connect_quiet();
    made.send("SUB a 1\r\n");
    settle();
    return made;
  }
  void pass(duration time) {
    for (duration passed{}; passed < time; passed += 1ms) {
      here.advance(1ms);
      there.advance(1ms);
      settle();
    }
  }
  /// The subscriber reads so many bytes every millisecond, until it has everything or the time is
  /// over.
  void read_steadily(client& reader, std::size_t bytes, std::size_t all, duration most = 20s) {
    for (duration passed{}; passed < most && reader.is_open(); passed += 1ms) {
      reader.on_wire().read(bytes);
      pass(1ms);
      if (count_in(reader.on_wire().received) >= all) return;
    }
  }
  void publish(client& from, const std::string& text) {
    from.on_wire().send(text);
    settle();
  }
  /// The burst gives the reader a backlog, too, so it shows nothing when the publisher decides.
  void expect_delivery_after_a_burst(client& reader, client& stopped) {
    stopped.on_wire().stalled = true;
    publish(writer, messages(30));
    reader.on_wire().stalled = true;
    for (const int count : {15, 5, 5, 145}) {
      publish(writer, messages(count));
      pass(2ms);
    }
    ASSERT_TRUE(writer.on_wire().paused);
    reader.on_wire().stalled = false;
    reader.on_wire().drain();
    pass(shared_wait_max + 10ms);
    EXPECT_EQ(count_in(reader.take()), 200U);
    EXPECT_TRUE(stopped.on_wire().aborted);
  }

  client writer = here.connect_quiet();
};

TEST_P(lagging_subscriber, a_steady_reader_gets_everything) {
  client reader = subscriber();
  reader.on_wire().stalled = true;
  publish(writer, messages(1000));
  EXPECT_TRUE(writer.on_wire().paused);
  EXPECT_GT(writer.on_wire().unread_bytes(), 0U);
  read_steadily(reader, 5000, 1000);
  EXPECT_EQ(count_in(reader.take()), 1000U);
  EXPECT_FALSE(writer.on_wire().paused);
  EXPECT_GT(here.counts().publishers_throttled.value(), 0U);
}

TEST_P(lagging_subscriber, messages_nearly_as_large_as_max_pending_arrive_too) {
  client reader = subscriber();
  reader.on_wire().stalled = true;
  publish(writer, messages(20, 60'000));
  read_steadily(reader, 5000, 20);
  EXPECT_EQ(count_in(reader.take()), 20U);
}

TEST_P(lagging_subscriber, publishers_wait_for_a_very_slow_reader) {
  client reader = subscriber();
  reader.on_wire().stalled = true;
  publish(writer, messages(200));
  for (int i = 0; i < 20; ++i) {
    reader.on_wire().read(1000);
    pass(500ms);
    ASSERT_TRUE(reader.is_open()) << i;
  }
}

TEST_P(lagging_subscriber, publishers_do_not_wait_for_a_stopped_reader) {
  client reader = subscriber();
  reader.on_wire().stalled = true;
  publish(writer, messages(1000));
  pass(4900ms);
  EXPECT_TRUE(reader.is_open()) << "half of the write deadline";
  pass(200ms);
  EXPECT_TRUE(reader.on_wire().aborted);
  EXPECT_EQ(readers_side().events.last_reason, "Slow Consumer (Pending Bytes)");
  EXPECT_FALSE(writer.on_wire().paused);
  EXPECT_EQ(writer.on_wire().unread_bytes(), 0U);
}

TEST_P(lagging_subscriber, slow_reader_beside_fast_ones_is_closed_at_its_limit) {
  client reader = subscriber();
  client fast = subscriber();
  reader.on_wire().stalled = true;
  publish(writer, messages(1000));
  pass(5ms);
  EXPECT_TRUE(reader.on_wire().aborted);
  EXPECT_EQ(readers_side().events.last_slow.limit_bytes, pending_max);
  EXPECT_EQ(count_in(fast.take()), 1000U);
}

TEST_P(lagging_subscriber, reader_that_catches_up_ends_the_wait_for_an_earlier_stopped_one) {
  client stopped = subscriber();
  client reader = subscriber();
  expect_delivery_after_a_burst(reader, stopped);
}

TEST_P(lagging_subscriber, reader_that_catches_up_ends_the_wait_for_a_later_stopped_one) {
  client reader = subscriber();
  client stopped = subscriber();
  expect_delivery_after_a_burst(reader, stopped);
}

TEST_P(lagging_subscriber, messages_from_before_the_first_wait_cause_no_long_one) {
  client stopped = subscriber();
  client fast = subscriber();
  stopped.on_wire().stalled = true;
  publish(writer, messages(45));
  writer.send(messages(5));
  there.settle();
  writer.on_wire().send(messages(5));
  writer.on_wire().poll(here.now);  // before its worker reads the request to wait
  here.settle();
  here.advance(2ms);
  there.advance(2ms);
  settle();
  publish(writer, messages(145));
  pass(5ms);
  EXPECT_EQ(count_in(fast.take()), 200U);
}

TEST_P(lagging_subscriber, two_equally_slow_readers_get_everything) {
  client first = subscriber();
  client second = subscriber();
  first.on_wire().stalled = second.on_wire().stalled = true;
  publish(writer, messages(2000));
  for (int i = 0; i < 5000 && count_in(first.on_wire().received) < 2000; ++i) {
    // They read in turns, so that one is always a little ahead.
    (i / 5 % 2 == 0 ? first : second).on_wire().read(2000);
    second.on_wire().read(10);
    pass(1ms);
  }
  second.on_wire().drain();
  EXPECT_EQ(count_in(first.take()), 2000U);
  EXPECT_EQ(count_in(second.take()), 2000U);
}

TEST_P(lagging_subscriber, all_publishers_wait_and_all_read_again) {
  client reader = subscriber();
  reader.on_wire().stalled = true;
  std::vector<client> writers;
  for (int i = 0; i < 50; ++i) writers.push_back(here.connect_quiet());
  for (client& each : writers) publish(each, messages(40));
  read_steadily(reader, 5000, 2000);
  EXPECT_EQ(count_in(reader.take()), 2000U);
  for (client& each : writers) EXPECT_FALSE(each.on_wire().paused);
}

TEST_P(lagging_subscriber, publisher_without_slow_subscriber_does_not_wait) {
  client reader = subscriber();
  reader.on_wire().stalled = true;
  publish(writer, messages(100));
  client other = here.connect_quiet();
  other.send("SUB b 1\r\nPUB b 1\r\nx\r\nPING\r\n");
  settle();
  EXPECT_EQ(other.take(), "MSG b 1 1\r\nx\r\nPONG\r\n");
}

TEST_P(lagging_subscriber, publishers_read_again_when_the_slow_reader_leaves) {
  client reader = subscriber();
  reader.on_wire().stalled = true;
  publish(writer, messages(1000));
  pass(5ms);
  EXPECT_TRUE(writer.on_wire().paused);
  reader.on_wire().reset();
  pass(2ms);
  EXPECT_FALSE(writer.on_wire().paused);
  EXPECT_EQ(writer.on_wire().unread_bytes(), 0U);
}

TEST_P(lagging_subscriber, waiting_publisher_that_leaves_is_forgotten) {
  client reader = subscriber();
  reader.on_wire().stalled = true;
  publish(writer, messages(1000));
  writer.on_wire().reset();
  settle();
  EXPECT_TRUE(writer.on_wire().ended);
  read_steadily(reader, 5000, 1000, 50ms);
}

TEST_P(lagging_subscriber, messages_of_a_publisher_that_left_arrive) {
  client reader = subscriber();
  reader.on_wire().stalled = true;
  publish(writer, messages(1000));
  writer.on_wire().send_end();
  read_steadily(reader, 5000, 1000);
  EXPECT_EQ(count_in(reader.take()), 1000U);
  EXPECT_FALSE(writer.is_open());
}

TEST(back_pressure_of_two, a_reader_that_one_publisher_waits_for_survives_one_that_does_not_wait) {
  world_options given;
  given.rules = small_pending();
  world around(given);
  client reader = around.connect_quiet();
  reader.send("SUB a 1\r\nSUB b 2\r\n");
  client fast = around.connect_quiet();
  fast.send("SUB b 1\r\n");
  reader.on_wire().stalled = true;
  client patient = around.connect_quiet();
  client hasty = around.connect_quiet();
  patient.send(messages(20, 60'000));
  for (int i = 0; i < 1000 && count_in(reader.on_wire().received) < 40; ++i) {
    if (i % 50 == 0) hasty.send(messages(1, 10, "b"));
    reader.on_wire().read(5000);
    around.advance(1ms);
  }
  EXPECT_TRUE(reader.is_open());
  EXPECT_EQ(count_in(fast.take()), 20U) << "it did not wait for long";
  EXPECT_EQ(count_in(reader.take()), 40U);
}

/// Sends messages until the publisher waits, twice: the first wait is short.
void publish_until_it_waits(world& around, client& from, const std::string& subject) {
  for (int turn = 0; turn < 2; ++turn) {
    around.advance(2ms);
    for (int i = 0; i < 100 && !from.on_wire().paused; ++i) from.send(messages(1, 1000, subject));
  }
  EXPECT_TRUE(from.on_wire().paused);
}

TEST(back_pressure_of_two, one_that_waits_for_a_publisher_goes_on_when_that_one_leaves) {
  world_options given;
  given.rules = small_pending();
  world around(given);
  client reader = around.connect_quiet();
  reader.send("SUB a 1\r\n");
  reader.on_wire().stalled = true;
  std::vector<client> others;  // until two ids fall into the same slot of waiting_publishers
  for (int i = 0; i < 63; ++i) others.push_back(around.connect_quiet());
  client between = around.connect_quiet();
  between.send("SUB b 1\r\n");
  between.on_wire().stalled = true;
  client first = around.connect_quiet();
  publish_until_it_waits(around, first, "b");
  publish_until_it_waits(around, between, "a");
  between.on_wire().tells_end_early = true;
  between.on_wire().send_end();
  around.settle();
  ASSERT_TRUE(between.is_open()) << "it waits for its own subscriber";
  ASSERT_TRUE(first.on_wire().paused);
  reader.on_wire().drain();
  around.settle();
  EXPECT_FALSE(between.is_open());
  EXPECT_FALSE(first.on_wire().paused);
}

INSTANTIATE_TEST_SUITE_P(all, lagging_subscriber, testing::Bool(), [](const auto& of) {
  return of.param ? "on_another_worker" : "on_the_same_worker";
});

class back_pressure_of_oneself : public testing::Test {
 protected:
  static world_options rules() {
    world_options given;
    given.rules = small_pending();
    return given;
  }
  world around{rules()};
  client both = around.connect_quiet();
};

TEST_F(back_pressure_of_oneself, a_client_that_reads_while_it_publishes_gets_everything) {
  both.send("SUB a 1\r\n");
  both.on_wire().stalled = true;
  both.on_wire().send(messages(500));
  for (int i = 0; i < 1000; ++i) {
    both.on_wire().read(5000);
    around.advance(1ms);
  }
  EXPECT_EQ(count_in(both.take()), 500U);
}

// It reads only after it has written everything: broker and client must not wait for each other.
TEST_F(back_pressure_of_oneself, client_that_reads_only_later_is_closed_in_the_end) {
  both.send("SUB a 1\r\n");
  both.on_wire().stalled = true;
  both.on_wire().send(messages(60));
  around.settle();
  EXPECT_TRUE(both.on_wire().paused);
  around.advance(6s);
  EXPECT_FALSE(both.on_wire().paused);
  EXPECT_EQ(both.on_wire().unread_bytes(), 0U);
  both.on_wire().drain();
  EXPECT_EQ(count_in(both.take()), 60U);
}

TEST(back_pressure_for_long, waiting_publisher_is_not_stale) {
  world_options given;
  given.rules = small_pending();
  world around(given);
  client reader = around.connect_quiet();
  reader.send("SUB a 1\r\n");
  reader.on_wire().stalled = true;
  client writer = around.connect_quiet();
  writer.on_wire().send(messages(1000));
  for (int i = 0; i < 200; ++i) {
    reader.on_wire().read(500);
    around.advance(4s);
  }
  EXPECT_TRUE(writer.is_open());
  EXPECT_TRUE(reader.is_open());
}

TEST(back_pressure_in_short_memory, many_slow_readers_share_memory_and_get_everything) {
  world_options given;
  given.arena_bytes = std::size_t{16} * 1024 * 1024;  // half of it is for output
  given.rules.limits.max_payload = 1000;
  world around(given);
  std::vector<client> readers;
  std::vector<client> writers;
  for (int i = 0; i < 10; ++i) {
    const std::string subject = "s" + std::to_string(i);
    readers.push_back(around.connect_quiet());
    readers.back().send("SUB " + subject + " 1\r\n");
    readers.back().on_wire().stalled = true;
    writers.push_back(around.connect_quiet());
    writers.back().on_wire().send(messages(2000, 1000, subject));
  }
  for (int i = 0; i < 1000; ++i) {
    for (client& each : readers) each.on_wire().read(3000);
    around.advance(1ms);
  }
  for (client& each : readers) EXPECT_EQ(count_in(each.take()), 2000U);
  EXPECT_EQ(around.counts().slow_consumers_output_limit.value(), 0U);
}

}  // namespace
}  // namespace wirebird::broker
