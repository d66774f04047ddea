// Input that is offered in quanta, with work measured by a deterministic clock.
#include "tests/sim/work_clock.hh"
#include "tests/tcp/dialogue.hh"

namespace wirebird::tcp {
namespace {

/// A connection whose input has proved expensive, and which has 40,000 more bytes waiting.
class backlogged : public dialogue {
 protected:
  backlogged() {
    establish({.mss = 1460});
    tasks_.clock = sim::work_clock(1ms);
    for (int i = 0; i < 8; ++i) {
      arrive();
      drain();
    }
    arrive();
  }
  ~backlogged() override { said.clear(); }

  [[nodiscard]] std::uint32_t next() const { return static_cast<std::uint32_t>(1 + sent.size()); }
  void arrive() {
    for (int i = 0; i < 40; ++i) {
      const std::string text(1000, static_cast<char>('0' + i));
      input(to_datagram({.seq = next(), .ack = 1, .text = text}, peer_.port));
      sent += text;
    }
  }
  void drain() {
    for (int i = 0; i < 100 && tasks_.has_work(); ++i) iterate();
    EXPECT_FALSE(tasks_.has_work());
  }

  std::string sent;
};

TEST_F(backlogged, input_comes_in_quanta_and_the_end_of_the_stream_after_them) {
  input(to_datagram({.flags = "AF", .seq = next(), .ack = 1}, peer_.port));
  iterate();
  EXPECT_LT(user.received.size(), sent.size() - 30'000);
  EXPECT_TRUE(tasks_.has(stream::work_class::input));
  EXPECT_EQ(user.ends_of_stream, 0U);
  drain();
  EXPECT_TRUE(user.received == sent);
  EXPECT_EQ(user.ends_of_stream, 1U);
}

TEST_F(backlogged, input_is_not_lost_to_a_reset_behind_it) {
  iterate();
  input(to_datagram({.flags = "R", .seq = next()}, peer_.port));
  drain();
  EXPECT_TRUE(user.received == sent);
  EXPECT_EQ(user.ended, stream::end_reason::peer_reset);
}

TEST_F(backlogged, input_that_the_handler_leaves_keeps_its_order_and_is_not_work) {
  user.takes_at_most = 7;
  drain();
  user.takes_at_most = sent.size();
  user.below->resume_reading();
  drain();
  EXPECT_TRUE(user.received == sent);
}

TEST_F(backlogged, input_is_not_copied_again_for_each_pause_of_the_handler) {
  user.takes_at_most = 7;
  user.pauses_on_bytes = true;
  const std::uint64_t before = stack_->counts().copied_bytes.value();
  for (int i = 0; i < 200; ++i) {
    iterate();
    user.below->resume_reading();
  }
  EXPECT_LE(stack_->counts().copied_bytes.value() - before, 40'000U);
  EXPECT_EQ(user.received, sent.substr(0, sent.size() - (40'000 - 200 * 7)));
}

TEST_F(backlogged, input_is_overtaken_by_a_sparse_connection_but_does_not_starve) {
  constexpr std::uint16_t other = 50001;
  iterate();
  input(to_datagram({.flags = "S"}, other));
  iterate();
  for (std::uint32_t i = 1; i <= 4; ++i) {
    user.received.clear();
    input(to_datagram({.seq = i, .ack = 1, .text = "!"}, other));
    iterate();
    EXPECT_TRUE(user.received.starts_with('!'));
    iterate();
    EXPECT_GT(user.received.size(), 1000U);
  }
}

TEST_F(dialogue, windows_that_open_together_are_filled_over_several_iterations) {
  constexpr std::uint16_t peers = 20;
  const std::string text(stream::policy::large_output_bytes, 'x');
  for (std::uint16_t from = 1; from <= peers; ++from) {
    send_from(from, {.flags = "S"});
    send_from(from, {.seq = 1, .ack = 1, .win = 0});
    ASSERT_TRUE(user.below->output().append_copy(as_bytes(text)));
    user.below->flush(clock_.now());
  }
  said.clear();
  tasks_.clock = sim::work_clock(1ms);
  for (std::uint16_t from = 1; from <= peers; ++from)
    input(to_datagram({.seq = 1, .ack = 1, .win = 536}, from));
  iterate();
  EXPECT_EQ(said.size(), 1U);
  for (int i = 0; i < 2 * peers && tasks_.has_work(); ++i) iterate();
  EXPECT_EQ(said.size(), peers);
  EXPECT_FALSE(tasks_.has_work());
  said.clear();
}

/// One active connection, and a hundred whose handshakes have just ended with a byte of text.
class beside_a_crowd : public dialogue {
 protected:
  static constexpr std::uint16_t members = 100;

  beside_a_crowd() {
    start({.send_cost = 10us}, pool_frames, true);
    establish();
    send({.seq = 1, .ack = 1, .text = "C"});
    write("PONG");
    for (std::uint16_t from = 1; from <= members; ++from) send_from(from, {.flags = "S"});
    for (std::uint16_t from = 1; from <= members; ++from)
      input(to_datagram({.seq = 1, .ack = 1, .text = "c"}, from));
    said.clear();
    tasks_.clock = sim::work_clock(2us);
  }
  ~beside_a_crowd() override { said.clear(); }
};

TEST_F(beside_a_crowd, an_active_connection_is_read_and_acknowledged_at_once) {
  input(to_datagram({.seq = 2, .ack = 5, .text = "PING"}, peer_.port));
  iterate();
  EXPECT_NE(user.received.find("PING"), std::string::npos);
  EXPECT_LT(accepts, members / 4U);
  ASSERT_EQ(said.size(), 1U);
  EXPECT_EQ(said.front().ack, 6U);
  while (tasks_.has_work()) iterate();
  EXPECT_EQ(user.received.size(), members + 5U);
  EXPECT_EQ(said.size(), members + 1U);
}

TEST_F(beside_a_crowd, connections_to_the_background_port_remain_a_crowd) {
  stack_->serve_in_background(port);
  while (tasks_.has_work()) iterate();
  user.received.clear();
  for (std::uint16_t from = 1; from <= members; ++from)
    input(to_datagram({.seq = 2, .ack = 1, .text = "c"}, from));
  iterate();
  EXPECT_LT(user.received.size(), members / 4U);
}

TEST_F(beside_a_crowd, text_of_a_waiting_connection_is_not_lost_to_a_reset_behind_it) {
  iterate();
  input(to_datagram({.flags = "R", .seq = 2}, members));
  while (tasks_.has_work()) iterate();
  EXPECT_EQ(user.received.size(), members + 1U);
  EXPECT_EQ(user.ended, stream::end_reason::peer_reset);
}

TEST_F(beside_a_crowd, a_closed_listener_gets_none_of_the_waiting_connections) {
  iterate();
  const std::size_t before = accepts;
  input(to_datagram({.flags = "R", .seq = 2}, members));
  stack_->stop_listening(port);
  while (tasks_.has_work()) iterate();
  EXPECT_EQ(accepts, before);
  EXPECT_EQ(stack_->connections(), before);
}

}  // namespace
}  // namespace wirebird::tcp
