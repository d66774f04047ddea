// Segments above the MTU, with their text attached.
#include "tests/tcp/dialogue.hh"

#include <algorithm>
#include <string>
#include <vector>

namespace wirebird::tcp {
namespace {

class large_segments : public dialogue {
 protected:
  large_segments() {
    device.sends_attached_text = true;
    start({});
  }

  static std::string letters(std::size_t size) {
    std::string text;
    while (text.size() < size) text += std::to_string(text.size());
    return text.substr(0, size);
  }
  slice in_arena(const std::string& text) {
    buffer* const block = memory_->take(arena::block_bytes_max);
    std::ranges::copy(text, block->bytes);
    return {*block, block->bytes, static_cast<std::uint32_t>(text.size())};
  }
  void send_large(std::uint32_t seq, const std::string& text, std::uint16_t segment_bytes = 0) {
    datagram packet = to_datagram({.seq = seq, .ack = 1}, peer_.port);
    packet.payload.marks().segment_bytes = segment_bytes;
    packet.payload.attach(in_arena(text));
    input(std::move(packet));
    packet = {};
    iterate();
  }
  /// Of the segments that were sent since the last call.
  std::vector<std::size_t> sizes() {
    std::vector<std::size_t> all;
    for (; !said.empty(); said.pop_front()) all.push_back(said.front().text.size());
    return all;
  }
  using bytes = std::vector<std::size_t>;
};

TEST_F(large_segments, behind_a_gap_earn_a_peer_without_sack_a_duplicate_ack_for_each_part) {
  establish({.mss = 1000});
  send_large(1001, letters(4500));
  EXPECT_EQ(sizes(), bytes(5, 0));
  send_large(5501, letters(400), 100);
  EXPECT_EQ(sizes(), bytes(4, 0));
  send_large(5901, letters(50'000), 1);
  EXPECT_EQ(sizes(), bytes(limits::duplicate_acks_per_flush, 0));
}

TEST_F(large_segments, behind_a_gap_earn_a_peer_with_sack_one_ack) {
  establish({.mss = 1000, .sack_ok = true});
  send_large(1001, letters(4500));
  EXPECT_EQ(sizes(), bytes(1, 0));
}

TEST_F(large_segments, fill_the_congestion_window_and_end_with_the_text) {
  establish({.mss = 1000});
  const std::string text = letters(12'345);
  write(text);
  expect({.seq = 1, .ack = 1, .text = text.substr(0, 10'000)});
  send({.seq = 1, .ack = 10'001});
  expect({.flags = "AP", .seq = 10'001, .ack = 1, .text = text.substr(10'000)});
}

TEST_F(large_segments, hold_only_full_segments_of_the_peers_window) {
  establish({.mss = 1000}, 4500);
  write(letters(9000));
  EXPECT_EQ(sizes(), bytes{4000});
}

TEST_F(large_segments, are_repaired_in_ordinary_ones) {
  establish({.mss = 1000});
  write(letters(5000));
  EXPECT_EQ(sizes(), bytes{5000});
  clock_.advance(300ms);
  iterate();
  EXPECT_EQ(sizes(), bytes{1000});
}

TEST_F(large_segments, end_where_the_output_has_too_many_pieces) {
  establish({.mss = 1000});
  const slice piece = in_arena(letters(50));
  for (int i = 0; i < 100; ++i) open_connection->output().append(piece);
  write("");
  EXPECT_EQ(sizes(), (bytes{3000, 2000}));
}

TEST_F(large_segments, are_read_in_place_and_acknowledged_at_once) {
  establish();
  send_large(1, letters(40'000));
  expect({.seq = 1, .ack = 40'001});
  EXPECT_EQ(user.received, letters(40'000));
  EXPECT_EQ(stack_->counts().copied_bytes.value(), 0U);
}

TEST_F(large_segments, that_overlap_or_come_early_give_each_byte_once) {
  establish();
  const std::string text = letters(60'000);
  send_large(30'001, text.substr(30'000));
  EXPECT_EQ(memory_->blocks_in_use(), 0U) << "text behind a gap may wait for long";
  send_large(1, text.substr(0, 20'000));
  send_large(10'001, text.substr(10'000, 30'000));
  EXPECT_EQ(user.received, text);
  said.clear();
}

TEST_F(large_segments, that_stay_unread_leave_scarce_memory_to_output) {
  establish();
  std::vector<slice> output;
  while (output.size() < 64) output.push_back(in_arena("x"));
  user.takes_at_most = 1;
  send_large(1, letters(30'000));
  open_connection->pause_reading();
  send_large(30'001, letters(30'000));
  EXPECT_EQ(memory_->blocks_in_use(), output.size());
  EXPECT_EQ(stack_->counts().received_bytes.value(), 60'000U);
  said.clear();
}

TEST_F(large_segments, of_any_size_fill_the_whole_window_of_a_paused_session) {
  establish({.ws = 7});
  user.takes_at_most = 0;
  std::uint32_t sent = 0;
  for (std::uint32_t size = 16'500; sent + size < 256 * 1024; sent += size, size += 10) {
    send_large(1 + sent, letters(size));
    open_connection->pause_reading();
  }
  EXPECT_EQ(stack_->counts().received_bytes.value(), sent);
  said.clear();
}

TEST_F(large_segments, are_not_wanted_while_unread_text_has_no_place_to_go) {
  options settings;
  settings.receive_buffer_bytes = 4 * 1024 * 1024;
  start(settings);
  establish({.ws = 7});
  open_connection->pause_reading();
  for (std::uint32_t i = 0; i < 140; ++i) send_large(1 + i * 20'000, letters(20'000));
  EXPECT_FALSE(frames_->may_attach_input);
  open_connection->resume_reading();
  iterate();
  EXPECT_TRUE(frames_->may_attach_input);
  said.clear();
}

}  // namespace
}  // namespace wirebird::tcp
