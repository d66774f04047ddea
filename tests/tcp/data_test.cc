#include "dataplane/tcp/segments/segment_checksum.hh"
#include "tests/tcp/dialogue.hh"

#include <algorithm>

namespace wirebird::tcp {

TEST_F(dialogue, more_output_than_sequence_numbers_reach_is_sent_from_its_front) {
  establish({.mss = 1000});
  buffer* block = memory_->take(arena::block_bytes_max);
  std::fill_n(block->bytes, arena::block_bytes_max, std::uint8_t{'x'});
  const slice whole(*block, block->bytes, arena::block_bytes_max);
  for (std::uint64_t size = 0; size < (std::uint64_t{9} << 29); size += whole.size())
    open_connection->output().append(whole);
  open_connection->flush(clock_.now());
  EXPECT_EQ(said.size(), 10U);
  said.clear();
  send({.seq = 1, .ack = 10001});
  EXPECT_EQ(said.size(), 20U);
  said.clear();
}

TEST_F(dialogue, congestion_window_does_not_grow_while_the_application_is_the_limit) {
  establish({.mss = 1000});
  std::uint32_t seq = 1;
  for (int i = 0; i < 50; ++i) {
    write("0123456789");
    said.clear();
    seq += 10;
    send({.seq = 1, .ack = seq});
  }
  write(std::string(60000, 'x'));
  EXPECT_EQ(said.size(), 10U) << story();
}

TEST_F(dialogue, what_finds_no_room_in_the_sink_follows_later) {
  establish({.mss = 1000});
  room_left = 2;
  write(std::string(5000, 'x'));
  EXPECT_EQ(said.size(), 2U);
  EXPECT_TRUE(tasks_.has_work() || stack_->owes_segments());
  room_left = 100;
  iterate();
  EXPECT_EQ(said.size(), 5U);
  EXPECT_FALSE(tasks_.has_work() || stack_->owes_segments());
}

TEST_F(dialogue, an_empty_frame_pool_delays_output_and_is_counted) {
  establish();
  std::vector<frame> taken;
  while (frame one = frames_->take()) taken.push_back(std::move(one));
  write("hello");
  expect_silence();
  EXPECT_GT(stack_->counts().sends_delayed_no_frame.value(), 0U);
  taken.clear();
  iterate();
  expect({.flags = "AP", .seq = 1, .ack = 1, .text = "hello"});
}

TEST_F(dialogue, wrong_checksum_is_dropped_and_counted) {
  establish();
  datagram packet = to_datagram({.seq = 1, .ack = 1, .text = "hello"}, peer_.port);
  packet.payload.writable()[21] ^= 1;
  input(std::move(packet));
  iterate();
  EXPECT_EQ(user.received, "");
  EXPECT_EQ(stack_->counts().checksum_wrong.value(), 1U);
  EXPECT_EQ(stack_->counts().checksum_partial.value(), 0U);
}

TEST_F(dialogue, checksum_that_the_sender_left_to_its_card_is_dropped_and_counted_apart) {
  establish();
  datagram packet = to_datagram({.seq = 1, .ack = 1, .text = "hello"}, peer_.port);
  store_be16(packet.payload.writable().data() + 16, 0);
  fill_checksum(packet, true);
  packet.payload.marks() = {};
  input(std::move(packet));
  iterate();
  EXPECT_EQ(user.received, "");
  EXPECT_EQ(stack_->counts().checksum_wrong.value(), 1U);
  EXPECT_EQ(stack_->counts().checksum_partial.value(), 1U);
}

TEST_F(dialogue, the_window_of_a_repetition_counts_when_it_acknowledges_something_new) {
  establish({.mss = 1000}, 4000);
  write(std::string(3000, 'x'));
  said.clear();
  send({.seq = 6, .ack = 1, .text = "later", .win = 4000});
  said.clear();
  // The peer repeats its first bytes, has read nothing, and has room for 1000 more than it had.
  send({.seq = 1, .ack = 3001, .text = "first", .win = 1000});
  said.clear();
  write(std::string(5000, 'y'));
  expect({.seq = 3001, .ack = 11, .text = std::string(1000, 'y')});
  expect_silence();
}

// lwIP does so although its application reads nothing.
TEST_F(dialogue, a_peer_that_takes_only_the_bytes_of_probes_makes_no_progress) {
  establish({.mss = 1000}, 0);
  write("abcde");
  const instant start = clock_.now();
  for (std::uint32_t taken = 1; taken <= 5; ++taken) {
    EXPECT_EQ(user.progress, 0U);
    while (said.empty()) {
      clock_.advance_to(std::max(next_deadline(), clock_.now() + 1ms));
      iterate();
    }
    expect({.flags = taken < 5 ? "A" : "AP",
            .seq = taken,
            .ack = 1,
            .text = std::string("abcde").substr(taken - 1, 1)});
    send({.seq = 1, .ack = taken + 1, .win = 0});
  }
  EXPECT_GE(clock_.now() - start, 6s) << "the probes back off";
  EXPECT_EQ(user.progress, 1U) << "the last byte empties the queue";
}

}  // namespace wirebird::tcp
