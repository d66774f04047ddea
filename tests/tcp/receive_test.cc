#include "dataplane/tcp/limits.hh"
#include "dataplane/tcp/segments/reassembly.hh"
#include "tests/tcp/dialogue.hh"

#include <set>

namespace wirebird::tcp {

// A peer learns of all gaps of a burst from the ACKs that follow it.
TEST_F(dialogue, duplicates_of_one_burst_name_all_that_has_arrived) {
  establish({.sack_ok = true});
  std::set<std::uint32_t> arrived;
  for (std::uint32_t i = 1; i <= 12; ++i) {
    arrived.insert(1 + 100 * i);
    input(to_datagram({.seq = 1 + 100 * i, .ack = 1, .text = std::string(50, 'x')}, peer_.port));
  }
  iterate();
  std::set<std::uint32_t> told;
  for (const spoken& each : said) {
    EXPECT_EQ(each.sack.front().first, 1201U) << "the latest first";
    for (const auto& [begin, end] : each.sack) told.insert(begin);
  }
  EXPECT_EQ(told, arrived);
  said.clear();
}

TEST_F(dialogue, overlapping_segments_deliver_every_byte_once_and_the_first_stands) {
  establish();
  send({.seq = 3, .ack = 1, .text = "CDE"});
  send({.seq = 7, .ack = 1, .text = "GH"});
  send({.seq = 2, .ack = 1, .text = "bcdefghi"});
  EXPECT_EQ(user.received, "");
  send({.seq = 1, .ack = 1, .text = "ab"});
  EXPECT_EQ(user.received, "abCDEfGHi");
}

TEST_F(dialogue, a_paused_session_closes_the_window_and_a_drain_opens_it) {
  start({.receive_buffer_bytes = 8000});
  establish({.mss = 1460});
  user.below->pause_reading();
  std::uint32_t seq = 1;
  for (int i = 0; i < 5; ++i) {
    send({.seq = seq, .ack = 1, .text = std::string(1460, 'x')});
    seq += 1460;
  }
  send({.seq = seq, .ack = 1, .text = std::string(700, 'y')});
  clock_.advance(41ms);
  iterate();
  EXPECT_EQ(said.back().win, 0U);
  EXPECT_EQ(user.offers, 0U);
  said.clear();
  // Probes of the peer: one byte, and an old number.
  send({.seq = seq + 700, .ack = 1, .text = "z"});
  expect({.seq = 1, .ack = 8001, .win = 0});
  send({.seq = 8000, .ack = 1});
  expect({.seq = 1, .ack = 8001, .win = 0});
  user.below->resume_reading();
  EXPECT_EQ(user.offers, 0U) << "not from within the call";
  iterate();
  EXPECT_EQ(user.received.size(), 8000U);
  expect({.seq = 1, .ack = 8001, .win = 8000});
}

TEST_F(dialogue, the_window_does_not_open_in_silly_steps) {
  start({.receive_buffer_bytes = 8000});
  establish({.mss = 1460});
  user.takes_at_most = 0;
  for (std::uint32_t i = 0; i < 8; ++i)
    send({.seq = 1 + 1000 * i, .ack = 1, .text = std::string(1000, 'x')});
  clock_.advance(41ms);
  iterate();
  EXPECT_EQ(said.back().win, 0U);
  said.clear();
  user.takes_at_most = 500;
  user.below->pause_reading();
  user.below->resume_reading();
  iterate();
  EXPECT_EQ(user.received.size(), 500U);
  expect_silence();
}

TEST_F(dialogue, what_a_session_leaves_is_offered_again_with_the_next_bytes) {
  establish();
  user.takes_at_most = 2;
  send({.seq = 1, .ack = 1, .text = "abc"});
  EXPECT_EQ(user.received, "ab");
  iterate();
  EXPECT_EQ(user.offers, 1U);
  user.takes_at_most = 100;
  send({.seq = 4, .ack = 1, .text = "def"});
  EXPECT_EQ(user.received, "abcdef");
}

TEST_F(dialogue, end_of_stream_waits_for_a_paused_session) {
  establish();
  user.below->pause_reading();
  send({.flags = "AF", .seq = 1, .ack = 1, .text = "abc"});
  EXPECT_EQ(user.ends_of_stream, 0U);
  user.below->resume_reading();
  iterate();
  EXPECT_EQ(user.received, "abc");
  EXPECT_EQ(user.ends_of_stream, 1U);
}

TEST_F(dialogue, one_byte_segments_to_a_paused_session_pin_no_frames) {
  establish();
  user.below->pause_reading();
  for (std::uint32_t i = 0; i < 5000; ++i) send({.seq = 1 + i, .ack = 1, .text = "x"});
  EXPECT_EQ(frames_->in_use(), 0U);
  EXPECT_LE(stack_->input_bytes(), 64U * 1024);
  user.below->resume_reading();
  iterate();
  EXPECT_EQ(user.received, std::string(5000, 'x'));
}

TEST_F(dialogue, one_byte_segments_that_a_session_leaves_unread_pin_few_frames) {
  establish();
  user.takes_at_most = 0;
  for (std::uint32_t i = 0; i < 5000; ++i) send({.seq = 1 + i, .ack = 1, .text = "x"});
  EXPECT_LE(frames_->in_use(), 2 * limits::unread_slices_max);
  user.takes_at_most = 10000;
  send({.seq = 5001, .ack = 1, .text = "y"});
  EXPECT_EQ(user.received, std::string(5000, 'x') + "y");
}

TEST_F(dialogue, one_byte_pieces_out_of_order_are_bounded_and_counted) {
  establish();
  for (std::uint32_t i = 0; i < 3000; ++i) send({.seq = 3 + 2 * i, .ack = 1, .text = "x"});
  EXPECT_EQ(frames_->in_use(), 0U);
  EXPECT_LE(stack_->input_bytes(), 2U * 256 * 1024 + limits::footprint_slack);
  EXPECT_GT(stack_->counts().reassembly_dropped.value(), 0U);
}

TEST(reassembly, pins_little_for_pieces_that_lie_apart) {
  arena memory(16 * 1024 * 1024);
  reassembly held(memory);
  for (std::uint32_t i = 0; i < limits::pieces_max; ++i) {
    buffer* block = memory.take(1);
    ASSERT_NE(block, nullptr);
    EXPECT_TRUE(held.insert({2 * i}, slice(*block, block->bytes, 1U), true, 8 * 1024 * 1024));
  }
  EXPECT_LE(memory.used_bytes(), limits::pieces_max * arena::block_bytes_min);
}

TEST(reassembly, holds_the_largest_window_behind_one_gap) {
  arena memory(16 * 1024 * 1024);
  reassembly held(memory);
  constexpr std::uint32_t size = 1448;
  for (std::uint32_t at = 0; at + size <= limits::receive_window_max; at += size) {
    buffer* block = memory.take(size);
    ASSERT_NE(block, nullptr);
    ASSERT_TRUE(
        held.insert({at}, slice(*block, block->bytes, size), false, 2 * limits::receive_window_max))
        << at;
  }
  EXPECT_LE(memory.used_bytes(), limits::receive_window_max * 3 / 2);
}

TEST_F(dialogue, paused_sessions_leave_the_last_quarter_of_the_frames_free) {
  start({.receive_buffer_bytes = 1024 * 1024}, 100);
  establish({.mss = 1460, .ws = 7});
  user.below->pause_reading();
  for (std::uint32_t i = 0; i < 300; ++i)
    send({.seq = 1 + 1460 * i, .ack = 1, .text = std::string(1460, 'x')});
  EXPECT_GE(frames_->available(), 20U);
  user.below->resume_reading();
  iterate();
  EXPECT_EQ(user.received.size(), 300U * 1460);
}

/// Peers that fill their windows behind a gap, or in front of a session that has paused.
class full_windows : public dialogue, public testing::WithParamInterface<bool> {
 protected:
  static constexpr std::uint16_t first = 1000;
  static constexpr std::uint16_t peers = 160;

  full_windows() {
    const std::uint32_t gap = GetParam() ? 1 : 0;
    for (std::uint16_t from = first; from < first + peers; ++from) {
      send_from(from, {.flags = "S"});
      send_from(from, {.seq = 1, .ack = 1});
      user.below->pause_reading();
      for (std::uint32_t i = 0; i < 120; ++i)
        send_from(from, {.seq = 1 + gap + 500 * i, .ack = 1, .text = std::string(500, 'x')});
    }
    said.clear();
  }
};

TEST_P(full_windows, take_no_memory_from_others) {
  EXPECT_LE(stack_->input_bytes(), memory_->limit_bytes() / 4);
  EXPECT_EQ(memory_->used_bytes(), 0U) << "output and messages have all of theirs";
  EXPECT_GE(frames_->available(), pool_frames / limits::frames_low_fraction);
  user = recorder{};
  establish();
  send({.seq = 1, .ack = 1, .text = "PING"});
  EXPECT_EQ(user.received, "PING");
}

TEST_P(full_windows, cause_no_loss_in_the_burst_of_a_session_that_keeps_up) {
  user = recorder{};
  user.takes_at_most = 3;
  establish();
  for (std::uint32_t i = 0; i < limits::reads_to_keep_up; ++i)
    send({.seq = 1 + i, .ack = 1, .text = "p"});
  for (std::uint16_t from = 2000; from < 2000 + pool_frames; ++from) {
    send_from(from, {.flags = "S"});
    send_from(from, {.seq = 1, .ack = 1});
    send_from(from, {.seq = 1, .ack = 1, .text = "text"});
  }
  ASSERT_GT(stack_->counts().receive_dropped.value(), 0U);
  user.takes_at_most = 1000;
  user.received.clear();
  for (std::uint32_t i = 0; i < 100; ++i)
    input(
        to_datagram({.seq = 1 + limits::reads_to_keep_up + i, .ack = 1, .text = "b"}, peer_.port));
  iterate();
  EXPECT_EQ(user.received, std::string(100, 'b'));
  said.clear();
}

TEST_P(full_windows, cause_no_loss_after_one_incomplete_read_of_a_session_that_keeps_up) {
  user = recorder{};
  user.takes_at_most = 3;
  establish();
  std::uint32_t seq = 1;
  while (seq <= 2U * limits::reads_to_keep_up) send({.seq = seq++, .ack = 1, .text = "p"});
  send({.seq = seq, .ack = 1, .text = "rest"});
  seq += 4;
  for (std::uint16_t from = 2000; from < 2000 + pool_frames; ++from) {
    send_from(from, {.flags = "S"});
    send_from(from, {.seq = 1, .ack = 1});
    send_from(from, {.seq = 1, .ack = 1, .text = "text"});
  }
  ASSERT_GT(stack_->counts().receive_dropped.value(), 0U);
  user.takes_at_most = 1000;
  user.received.clear();
  for (std::uint32_t i = 0; i < 100; ++i)
    input(to_datagram({.seq = seq + i, .ack = 1, .text = "b"}, peer_.port));
  iterate();
  EXPECT_EQ(user.received, "t" + std::string(100, 'b'));
  said.clear();
}

TEST_P(full_windows, leave_frames_for_acks_when_every_other_session_keeps_a_rest) {
  user = recorder{};
  user.takes_at_most = 3;
  constexpr std::size_t frames_of_a_step = 2;
  for (std::uint16_t from = 2000; from < 2000 + pool_frames; ++from) {
    ASSERT_GE(frames_->available(), frames_of_a_step);
    send_from(from, {.flags = "S"});
    send_from(from, {.seq = 1, .ack = 1});
    send_from(from, {.seq = 1, .ack = 1, .text = "text"});
  }
  EXPECT_GE(frames_->available(), pool_frames / limits::frames_low_fraction / 2);
}

TEST_P(full_windows, lose_text_that_their_peers_send_again) {
  user = recorder{};
  establish();
  stream::connection& mine = *user.below;  // the others end with the same handler
  mine.pause_reading();
  const std::string text(400, 'y');
  std::uint32_t sent = 0;
  while (stack_->counts().receive_dropped.value() == 0 && sent < 65'000) {
    send({.seq = 1 + sent, .ack = 1, .text = text});
    sent += 400;
  }
  const std::uint32_t lost = sent - 400;
  for (std::uint16_t from = first; from < first + peers; ++from)
    send_from(from, {.flags = "R", .seq = GetParam() ? 1U : 60'001U});
  send({.seq = 1 + lost, .ack = 1, .text = text});
  mine.resume_reading();
  iterate();
  EXPECT_EQ(user.received, std::string(sent, 'y'));
}

INSTANTIATE_TEST_SUITE_P(text, full_windows, testing::Bool(), [](const auto& one) {
  return std::string(one.param ? "behind_a_gap" : "unread");
});

TEST_F(dialogue, a_gap_closes_although_what_lies_behind_it_fills_all_memory) {
  start({.receive_buffer_bytes = 64 * 1024});
  establish({.mss = 1460});
  constexpr std::uint32_t size = 300;
  for (std::uint32_t at = 1 + size; at < 60000; at += 2 * size)
    send({.seq = at, .ack = 1, .text = std::string(size, 'x')});
  EXPECT_GT(stack_->counts().reassembly_dropped.value(), 0U) << "there was room";
  said.clear();
  for (std::uint32_t at = 1; at < 10000; at += 2 * size) {
    send({.seq = at, .ack = 1, .text = std::string(size, 'x')});
    EXPECT_EQ(user.received.size(), at - 1 + 2 * size);
  }
  said.clear();
}

}  // namespace wirebird::tcp
