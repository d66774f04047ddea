#include "dataplane/tcp/limits.hh"
#include "tests/tcp/dialogue.hh"

namespace wirebird::tcp {

// A peer that sends small segments may have ten of them in flight, whatever their size.

TEST_F(dialogue, the_first_segments_of_a_connection_are_acknowledged_at_once) {
  options settings;
  settings.quick_acks = 3;
  start(settings, pool_frames, true);
  establish();
  for (std::uint32_t i = 0; i < 3; ++i) {
    send({.seq = 1 + i, .ack = 1, .text = "x"});
    expect({.seq = 1, .ack = 2 + i});
  }
  send({.seq = 4, .ack = 1, .text = "x"});
  silence_for(39ms);
}

// Nagle's algorithm holds each small message back until the one before it is acknowledged.
TEST_F(dialogue, only_the_first_of_single_messages_waits_for_its_acknowledgement) {
  establish();
  send({.seq = 1, .ack = 1, .text = "x"});
  silence_for(39ms);
  EXPECT_EQ(skip_for(2ms), 1U) << "the delayed ACK";
  std::uint32_t sent = 1;
  for (; sent <= limits::quick_acks_after_delay && !HasFailure(); ++sent) {
    send({.seq = 1 + sent, .ack = 1, .text = "x"});
    expect({.seq = 1, .ack = 2 + sent});
  }
  send({.seq = 1 + sent, .ack = 1, .text = "x"});
  silence_for(39ms);
}

// RFC 5681 3.2: a sender without SACK counts three ACKs that acknowledge nothing new.

TEST_F(dialogue, a_gap_that_is_filled_within_its_burst_gives_no_duplicates) {
  establish({.mss = 1000});
  const std::string text(1000, 'x');
  for (const std::uint32_t at : {1001U, 2001U, 3001U, 4001U, 1U})
    input(to_datagram({.seq = at, .ack = 1, .text = text}, peer_.port));
  iterate();
  expect({.seq = 1, .ack = 5001});
  expect_silence();
}

TEST_F(dialogue, a_gap_that_moves_within_a_burst_is_told_by_what_came_after_it) {
  establish({.mss = 1000});
  const std::string text(1000, 'x');
  for (const std::uint32_t at : {1001U, 3001U, 1U, 4001U, 5001U})
    input(to_datagram({.seq = at, .ack = 1, .text = text}, peer_.port));
  iterate();
  for (int i = 0; i < 3; ++i) expect({.seq = 1, .ack = 2001}, "one new, two duplicates");
  expect_silence();
}

// Delayed ACKs of many clients at once: the worker takes 500 segments and fires as many timers.
TEST_F(dialogue, delayed_acks_of_thousands_of_publishers_are_in_time) {
  start({}, 20000);
  constexpr std::uint16_t clients = 3000;
  constexpr std::uint16_t first = 10000;
  constexpr std::size_t per_iteration = 500;
  for (std::uint16_t i = 0; i < clients; ++i) {
    send_from(static_cast<std::uint16_t>(first + i), {.flags = "S", .mss = 1460});
    send_from(static_cast<std::uint16_t>(first + i), {.seq = 1, .ack = 1});
  }
  said.clear();
  const instant began = clock_.now();
  std::uint16_t next = 0;
  while (said.size() < clients && clock_.now() - began < 1s) {
    for (std::size_t i = 0; i < per_iteration && next < clients; ++i, ++next)
      input(to_datagram({.seq = 1, .ack = 1, .text = "PUB"},
                        static_cast<std::uint16_t>(first + next)));
    clock_.advance(400us);
    tasks_.iterate(clock_.now());
    wheel_->advance(clock_.now(), per_iteration);
    stack_->flush(clock_.now());
  }
  EXPECT_EQ(said.size(), clients);
  EXPECT_LT(clock_.now() - began, 60ms);
  said.clear();
}

}  // namespace wirebird::tcp
