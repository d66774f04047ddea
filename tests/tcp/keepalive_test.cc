#include "tests/tcp/dialogue.hh"

namespace wirebird::tcp {

using stream::end_reason;

// RFC 1122 4.2.3.6.
class keepalive : public dialogue {
 protected:
  keepalive() {
    options settings;
    settings.keepalive_idle = 10s;
    settings.keepalive_interval = 2s;
    settings.keepalive_probes = 3;
    start(settings);
  }
  void expect_probe_after(duration length) {
    silence_for(length - 2ms);
    clock_.advance(5ms);
    iterate();
    expect({.seq = 0, .ack = 1}, "one below what the peer expects");
  }
};

TEST_F(keepalive, segments_from_outside_the_window_are_no_sign_of_life) {
  establish();
  user.below->enable_keepalive(clock_.now());
  skip_for(9s);
  send({.seq = 0x70000000, .ack = 1, .text = "x"});
  skip_for(2s);
  EXPECT_EQ(stack_->counts().keepalives.value(), 1U);
}

TEST_F(keepalive, waits_for_room) {
  establish();
  user.below->enable_keepalive(clock_.now());
  room_left = 0;
  skip_for(11s);
  EXPECT_EQ(stack_->counts().keepalives.value(), 0U);
  room_left = 100;
  iterate();
  expect({.seq = 0, .ack = 1});
}

}  // namespace wirebird::tcp
