#include "tests/tcp/dialogue.hh"

namespace wirebird::tcp {

using stream::end_reason;

TEST_F(dialogue, data_after_close_is_swallowed_until_our_fin_arrived_then_reset) {
  establish();
  open_connection->close(clock_.now());
  iterate();
  expect({.flags = "AF", .seq = 1, .ack = 1});
  send({.seq = 1, .ack = 1, .text = "ignored"});
  expect({.seq = 2, .ack = 8});
  EXPECT_EQ(user.received, "");
  send({.seq = 8, .ack = 2});
  expect_silence();
  send({.seq = 8, .ack = 2, .text = "more"});
  expect({.flags = "AR", .seq = 2, .ack = 8}, "the peer hears that its data is lost");
  iterate();
  EXPECT_EQ(user.ended, end_reason::closed_by_us);
  EXPECT_EQ(stack_->connections(), 0U);
  EXPECT_EQ(stack_->counts().input_lost.value(), 1U);
}

// The peer's application may not have read them yet when its stack acknowledges them.
TEST_F(dialogue, close_with_unread_input_does_not_reset_behind_the_last_words) {
  establish();
  open_connection->pause_reading();
  send({.seq = 1, .ack = 1, .text = "unread"});
  skip_for(50ms);
  ASSERT_TRUE(open_connection->output().append_copy(as_bytes("-ERR")));
  open_connection->close(clock_.now());
  iterate();
  expect({.flags = "AFP", .seq = 1, .ack = 7, .text = "-ERR"});
  send({.seq = 7, .ack = 5});
  expect_silence();
  send({.seq = 7, .ack = 6});
  expect_silence();
  send({.flags = "AF", .seq = 7, .ack = 6});
  expect({.seq = 6, .ack = 8});
  iterate();
  EXPECT_EQ(user.ended, end_reason::closed_by_us);
  EXPECT_EQ(stack_->connections(), 0U);
}

TEST_F(dialogue, abort_sends_a_reset_and_ends_later) {
  establish();
  write("unacknowledged");
  said.clear();
  open_connection->abort(clock_.now());
  EXPECT_FALSE(user.ended) << "never from within the call";
  expect({.flags = "AR", .seq = 15, .ack = 1});
  iterate();
  EXPECT_EQ(user.ended, end_reason::aborted_by_us);
  EXPECT_EQ(user.ended_calls, 1U);
  send({.seq = 1, .ack = 15});
  expect({.flags = "R", .seq = 15, .ack = 0});
}

TEST_F(dialogue, syn_ack_and_reset_take_reserved_slots_but_data_waits) {
  room_left = 0;
  has_reserve = true;
  establish();
  write("waits");
  expect_silence();
  open_connection->abort(clock_.now());
  expect({.flags = "AR", .seq = 1, .ack = 1});
}

TEST_F(dialogue, last_ack_of_a_connection_takes_a_reserved_slot) {
  establish();
  open_connection->close(clock_.now());
  iterate();
  expect({.flags = "AF", .seq = 1, .ack = 1});
  room_left = 0;
  has_reserve = true;
  send({.flags = "AF", .seq = 1, .ack = 2});
  expect({.seq = 2, .ack = 2});
}

TEST_F(dialogue, abort_resets_a_peer_whose_window_is_closed) {
  establish();
  write("filling");
  said.clear();
  send({.seq = 1, .ack = 8, .win = 0});
  write("probed");
  clock_.advance(2s);
  iterate();
  said.clear();
  open_connection->abort(clock_.now());
  expect({.flags = "AR", .seq = 8, .ack = 1});
}

TEST_F(dialogue, closing_and_aborting_while_bytes_are_offered_is_safe) {
  establish();
  user.closes_on_bytes = true;
  send({.seq = 1, .ack = 1, .text = "QUIT"});
  EXPECT_EQ(user.received, "QUIT");
  expect({.flags = "AF", .seq = 1, .ack = 5});
  user.closes_on_bytes = false;
  send({.flags = "AR", .seq = 5, .ack = 2});
  iterate();
  EXPECT_EQ(user.ended, end_reason::peer_reset);
}

TEST_F(dialogue, aborting_while_bytes_are_offered_is_safe) {
  establish();
  user.aborts_on_bytes = true;
  send({.flags = "AF", .seq = 1, .ack = 1, .text = "QUIT"});
  EXPECT_EQ(user.ends_of_stream, 0U);
  EXPECT_EQ(user.ended, end_reason::aborted_by_us);
  EXPECT_EQ(user.ended_calls, 1U);
}

TEST_F(dialogue, an_acceptor_that_refuses_makes_a_reset) {
  refuses = true;
  send({.flags = "S", .seq = 0});
  said.clear();
  send({.seq = 1, .ack = 1});
  expect({.flags = "AR", .seq = 1, .ack = 1});
  EXPECT_EQ(stack_->connections(), 0U);
  EXPECT_EQ(stack_->counts().refused_by_acceptor.value(), 1U);
}

}  // namespace wirebird::tcp
