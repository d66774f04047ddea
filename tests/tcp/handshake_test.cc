#include "dataplane/tcp/limits.hh"
#include "tests/tcp/dialogue.hh"

namespace wirebird::tcp {

using stream::end_reason;

TEST_F(dialogue, mss_is_clamped_to_the_link) {
  establish({.mss = 9000});
  write(std::string(2000, 'x'));
  expect({.seq = 1, .ack = 1, .text = std::string(1460, 'x')});
}

TEST_F(dialogue, window_scale_applies_after_the_handshake) {
  establish({.mss = 1000, .ws = 3}, 100);  // 800 bytes
  write(std::string(2000, 'x'));
  expect({.seq = 1, .ack = 1, .text = std::string(400, 'x')});
  expect({.seq = 401, .ack = 1, .text = std::string(400, 'x')});
  expect_silence();
}

TEST_F(dialogue, stop_listening_forgets_half_open_connections_and_keeps_the_others) {
  establish();
  send_from(1000, {.flags = "S"});
  said.clear();
  stack_->stop_listening(port + 1);
  EXPECT_EQ(stack_->half_open_connections(), 1U);
  stack_->stop_listening(port);
  EXPECT_EQ(stack_->half_open_connections(), 0U);
  send_from(1001, {.flags = "S"});
  expect({.flags = "AR", .seq = 0, .ack = 1});
  send({.flags = "A", .seq = 1, .ack = 1, .text = "on"});
  EXPECT_EQ(user.received, "on");
}

TEST_F(dialogue, stop_listening_on_all_ports_is_the_same_for_all) {
  stream::acceptor& self = *this;
  ASSERT_TRUE(stack_->listen({here_.address, 8222}, self));
  establish();
  send_from(1000, {.flags = "S"});
  said.clear();
  stack_->stop_listening();
  EXPECT_EQ(stack_->half_open_connections(), 0U);
  EXPECT_EQ(wheel_->armed(), 0U);
  send_from(1001, {.flags = "S"});
  expect({.flags = "AR", .seq = 0, .ack = 1});
  here_.port = 8222;
  send_from(1001, {.flags = "S"});
  expect({.flags = "AR", .seq = 0, .ack = 1});
}

TEST_F(dialogue, listening_twice_on_an_endpoint_fails) {
  stream::acceptor& self = *this;
  EXPECT_FALSE(stack_->listen({ip_address{}, port}, self));
  EXPECT_TRUE(stack_->listen({here_.address, port}, self));
}

TEST_F(dialogue, initial_sequence_numbers_differ_by_connection_and_advance) {
  send({.flags = "S"});
  const sequence first = our_iss[peer_.port];
  send_from(1000, {.flags = "S"});
  EXPECT_FALSE(first == our_iss[1000]);
  send({.flags = "R", .seq = 1});
  clock_.advance(1s);
  send({.flags = "S"});
  EXPECT_EQ(our_iss[peer_.port] - first, 250000) << "4 microseconds per step (RFC 6528)";
}

TEST_F(dialogue, data_that_came_before_the_acceptor_was_asked_is_not_lost_with_a_fin) {
  user.closes_at_end = true;
  send({.flags = "S"});
  said.clear();
  input(to_datagram({.seq = 1, .ack = 1}, peer_.port));
  input(to_datagram({.flags = "AF", .seq = 1, .ack = 1, .text = "all"}, peer_.port));
  iterate();
  EXPECT_EQ(user.received, "all");
  EXPECT_EQ(user.ends_of_stream, 1U);
  expect({.flags = "AF", .seq = 1, .ack = 5});
}

}  // namespace wirebird::tcp
