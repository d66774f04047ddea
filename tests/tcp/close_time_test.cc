#include "dataplane/tcp/limits.hh"
#include "tests/tcp/dialogue.hh"

namespace wirebird::tcp {

using stream::end_reason;

// Life after close() has a bound in time and bytes.
class closed_with_output : public dialogue {
 protected:
  /// The peer answers every probe for `length`, and its window stays at `win`.
  void answer_for(duration length, std::uint32_t win) {
    const instant end = clock_.now() + length;
    while (clock_.now() < end && stack_->connections() > 0) {
      clock_.advance_to(std::min(end, std::max(next_deadline(), clock_.now() + 1ms)));
      iterate();
      if (said.empty() || said.back().flags == "AR") continue;
      said.clear();
      send({.seq = 1, .ack = 1, .win = win});
    }
  }
  void close_behind_shut_window(std::size_t bytes) {
    establish({.mss = 1000}, 0);
    write(std::string(bytes, 'x'));
    user.below->close(clock_.now());
  }
  void expect_lost_output() {
    EXPECT_EQ(stack_->connections(), 0U);
    EXPECT_EQ(memory_->blocks_in_use(), 0U);
    EXPECT_EQ(stack_->counts().output_lost.value(), 1U);
    expect({.flags = "AR", .seq = 1, .ack = 1}, "the peer hears that something is missing");
  }
};

TEST_F(closed_with_output, releases_its_handler_after_two_seconds_when_the_window_stays_shut) {
  close_behind_shut_window(60000);
  answer_for(1900ms, 0);
  EXPECT_FALSE(user.ended);
  answer_for(200ms, 0);
  EXPECT_EQ(user.ended, end_reason::timed_out);
  EXPECT_EQ(stack_->counts().resets_out.value(), 0U);
  said.clear();
}

TEST_F(closed_with_output, delivers_it_to_a_peer_that_reads_again_after_a_minute) {
  close_behind_shut_window(500);
  answer_for(1min, 0);
  said.clear();
  send({.seq = 1, .ack = 1, .win = 1000});
  ASSERT_FALSE(said.empty());
  EXPECT_EQ(said.back().flags, "AFP");
  EXPECT_EQ(said.back().text, std::string(500, 'x'));
  send({.flags = "AF", .seq = 1, .ack = 502});
  iterate();
  EXPECT_EQ(stack_->connections(), 0U);
  EXPECT_EQ(stack_->counts().output_lost.value(), 0U);
  EXPECT_EQ(user.ended_calls, 1U);
  said.clear();
}

TEST_F(closed_with_output, ends_after_two_minutes_when_the_window_stays_shut) {
  close_behind_shut_window(60000);
  answer_for(119s, 0);
  EXPECT_EQ(stack_->connections(), 1U);
  answer_for(4s, 0);
  expect_lost_output();
}

TEST_F(closed_with_output, gives_it_up_behind_a_shut_window_when_memory_runs_short) {
  close_behind_shut_window(60000);
  answer_for(10s, 0);
  {
    stream::send_queue others(*memory_);
    while (memory_->used_bytes() <= memory_->limit_bytes() / limits::orphan_fraction)
      ASSERT_TRUE(others.append_copy(as_bytes(std::string(60000, 'y'))));
    answer_for(2100ms, 0);
  }
  expect_lost_output();
}

TEST_F(closed_with_output, is_reset_behind_a_shut_window_when_the_server_stops) {
  close_behind_shut_window(60000);
  answer_for(10s, 0);
  stack_->reset_orphans(clock_.now());
  iterate();
  expect_lost_output();
}

// Its probes are a minute apart by then.
TEST_F(closed_with_output,
       releases_its_handler_as_soon_when_the_window_was_shut_for_an_hour_before) {
  establish({.mss = 1000}, 0);
  write("x");
  answer_for(1h, 0);
  ASSERT_FALSE(user.ended);
  user.below->close(clock_.now());
  answer_for(2100ms, 0);
  EXPECT_EQ(user.ended, end_reason::timed_out);
  said.clear();
}

TEST_F(closed_with_output, delivers_it_to_a_peer_that_reads_slowly) {
  establish({.mss = 1000}, 1000);
  write(std::string(20000, 'x'));
  user.below->close(clock_.now());
  for (std::uint32_t done = 1; done < 20001; done += 1000) {
    send({.seq = 1, .ack = done + 1000, .win = 0});
    skip_for(1s);
    send({.seq = 1, .ack = done + 1000, .win = 1000});
  }
  EXPECT_FALSE(user.ended);
  send({.flags = "AF", .seq = 1, .ack = 20002});
  iterate();
  EXPECT_EQ(user.ended, end_reason::closed_by_us);
  said.clear();
}

TEST_F(closed_with_output, keeps_little_of_it_for_a_peer_that_reads_slowly) {
  establish({.mss = 1000}, 1000);
  write(std::string(stream::send_buffer_bytes + 3000, 'x'));
  user.below->close(clock_.now());
  skip_for(1s);
  send({.seq = 1, .ack = 1001, .win = 1000});
  EXPECT_FALSE(user.ended);
  skip_for(1100ms);
  EXPECT_EQ(user.ended, end_reason::timed_out);
  EXPECT_EQ(memory_->blocks_in_use(), 0U);
}

TEST_F(closed_with_output, ends_in_two_minutes_however_slowly_the_peer_reads) {
  establish({.mss = 1000}, 1);
  write(std::string(60000, 'x'));
  user.below->close(clock_.now());
  std::uint32_t taken = 1;
  for (int i = 0; i < 119; ++i) {
    skip_for(1s);
    send({.seq = 1, .ack = ++taken, .win = 1});
  }
  EXPECT_FALSE(user.ended);
  skip_for(3s);
  EXPECT_EQ(user.ended, end_reason::timed_out);
  EXPECT_EQ(stack_->connections(), 0U);
}

// A peer may keep its half open for a minute, and its port is another one each time.
TEST_F(dialogue, closed_connections_give_way_to_new_ones) {
  start({.connections_max = 3});
  for (std::uint16_t from = 1000; from < 1020; ++from) {
    user = recorder{};
    send_from(from, {.flags = "S"});
    send_from(from, {.seq = 1, .ack = 1});
    ASSERT_NE(user.below, nullptr) << "shut out: " << from;
    write("-ERR");
    user.below->close(clock_.now());
    iterate();
    if (from % 2 == 0) send_from(from, {.seq = 1, .ack = 6});
    EXPECT_LE(stack_->connections(), 3U);
  }
  EXPECT_EQ(stack_->counts().closing_connections_dropped.value(), 17U);
  said.clear();
}

TEST_F(dialogue, open_connections_do_not_give_way) {
  start({.connections_max = 1});
  establish();
  send_from(1000, {.flags = "S"});
  EXPECT_EQ(stack_->counts().syns_refused.value(), 1U);
  EXPECT_FALSE(user.ended);
}

TEST_F(closed_with_output, is_repeated_over_a_path_that_is_down_for_longer) {
  establish();
  write("-ERR");
  user.below->close(clock_.now());
  skip_for(10s);
  EXPECT_FALSE(user.ended);
  send({.seq = 1, .ack = 6});
  iterate();
  EXPECT_EQ(user.ended, end_reason::closed_by_us);
}

}  // namespace wirebird::tcp
