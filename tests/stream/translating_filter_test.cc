#include "dataplane/stream/translating_filter.hh"

#include "dataplane/base/random.hh"
#include "tests/sim/stream_ends.hh"

#include <string>

#include <gtest/gtest.h>

namespace wirebird::stream {
namespace {

/// Changes nothing, but ends its output with a point.
class copying_filter final : public translating_filter {
 public:
  using translating_filter::attach;
  using translating_filter::end_input;
  using translating_filter::translating_filter;

 private:
  std::size_t decode(slice_queue& wire, mutable_bytes room, instant) override {
    return decode_clear(wire, room);
  }
  std::size_t encode(std::uint64_t position, std::size_t count, instant now) override {
    return encode_clear(position, count, now);
  }
  void encode_end(instant) override { check(below().output().append_copy(as_bytes("."))); }
  void on_gone(end_reason, instant) override {}
};

class stacked_filters : public testing::Test {
 protected:
  stacked_filters() {
    upper.attach(*session.on_accepted(upper, {}));
    for (int i = 0; much.size() < 1'000'000; ++i) much += std::to_string(i) + std::string(90, ' ');
  }
  void TearDown() override {
    wire.end();
    wire.output().clear();
    wire.unread.clear();
    EXPECT_TRUE(session.ended);
    EXPECT_EQ(memory.used_bytes(), 0U);
    EXPECT_EQ(timers.armed(), 0U);
  }
  void poll(duration since_start = {}) { wire.poll(timers, tasks, instant(since_start)); }

  arena memory{16 * 1024 * 1024};
  timer_wheel timers{instant{}};
  sim::scheduler tasks;
  sim::lower_end wire{memory};
  copying_filter lower{wire, memory, timers, tasks};
  copying_filter upper{lower, memory, timers, tasks};
  sim::upper_end session;
  std::string much;
};

TEST_F(stacked_filters, session_sees_its_backlog_and_little_of_it_is_encoded) {
  session.send(much);
  std::string taken;
  while (!wire.output().empty()) {
    EXPECT_LE(wire.output().size(), 2 * translating_filter::ahead_bytes_max);
    EXPECT_GE(upper.output().size(), much.size() - taken.size());
    EXPECT_LE(upper.output().size(), much.size() - taken.size() + 32 * 1024);
    taken += wire.take(10'000);
  }
  EXPECT_TRUE(taken == much);
  EXPECT_TRUE(upper.output().empty());
}

TEST_F(stacked_filters, output_waits_for_its_flush) {
  session.send("a");
  ASSERT_TRUE(upper.output().append_copy(as_bytes("b")));
  EXPECT_EQ(wire.take(), "a");
  EXPECT_EQ(wire.take(), "");
}

TEST_F(stacked_filters, long_path_is_filled) {
  session.send(much);
  for (int i = 0; i < 10; ++i) {
    wire.in_flight = wire.output().size();
    wire.take(1);
  }
  EXPECT_EQ(wire.output().end_position(), much.size());
}

TEST_F(stacked_filters, pauses_leave_input_below_and_the_end_of_stream_comes_last) {
  wirebird::random choices(1);
  wire.receive(much);
  wire.has_fin = true;
  for (int i = 0; i < 1000 && !session.has_end_of_stream; ++i) {
    const std::size_t before = session.received.size();
    session.resume(1 + choices.below(50'000));
    EXPECT_EQ(session.received.size(), before) << "calls never nest";
    poll();
    EXPECT_LE(much.size() - wire.unread.size() - session.received.size(),
              4 * translating_filter::input_block_bytes);
  }
  EXPECT_TRUE(session.has_end_of_stream);
  EXPECT_TRUE(session.received == much);
}

TEST_F(stacked_filters, fault_does_not_overtake_decoded_input) {
  session.appetite = 1;
  wire.receive("abc");
  poll();
  upper.end_input(end_reason::peer_reset);
  poll();
  EXPECT_FALSE(session.ended);
  session.resume(9);
  poll();
  EXPECT_EQ(session.received, "abc");
  EXPECT_EQ(session.ended, end_reason::peer_reset);
  EXPECT_TRUE(wire.is_closed);
}

TEST_F(stacked_filters, close_sends_everything_and_then_the_last_bytes_of_each) {
  session.send(much);
  upper.close({});
  EXPECT_FALSE(wire.is_closed);
  std::string taken;
  while (!wire.output().empty()) taken += wire.take();
  EXPECT_TRUE(taken == much + "..");
  EXPECT_TRUE(wire.is_closed);
}

TEST_F(stacked_filters, close_hands_over_what_the_transport_keeps_for_a_peer_that_pauses) {
  wire.allowance = send_buffer_bytes;
  for (std::size_t at = 0; at < 120'000; at += 1000) session.send(much.substr(at, 1000));
  EXPECT_LT(wire.output().size(), 120'000U);
  upper.close({});
  poll(translating_filter::close_time_max);
  EXPECT_FALSE(wire.is_aborted);
  EXPECT_TRUE(wire.is_closed);
  EXPECT_TRUE(wire.take() == much.substr(0, 120'000) + "..");
}

TEST_F(stacked_filters, close_gives_up_on_a_peer_that_does_not_read) {
  session.send(much);
  upper.close({});
  poll(translating_filter::close_time_max);
  EXPECT_TRUE(wire.is_aborted);
  EXPECT_EQ(memory.used_bytes(), 0U);
}

TEST_F(stacked_filters, paused_session_holds_little_while_memory_is_short) {
  wire.receive(much);
  slice_queue most = sim::take_all(memory);
  most.consume(100);
  session.appetite = 1;
  poll();
  EXPECT_EQ(much.size() - wire.unread.size(), arena::block_bytes_min);
}

TEST_F(stacked_filters, dry_arena_only_delays) {
  wire.receive("in");
  ASSERT_TRUE(upper.output().append_copy(as_bytes("out")));
  slice_queue all = sim::take_all(memory);
  upper.flush({});
  poll();
  EXPECT_EQ(session.received + wire.take(), "");
  all.clear();
  poll(translating_filter::retry_time);
  EXPECT_EQ(session.received + wire.take(), "inout");
}

}  // namespace
}  // namespace wirebird::stream
