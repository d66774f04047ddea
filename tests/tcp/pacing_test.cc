#include "tests/tcp/dialogue.hh"

#include <algorithm>
#include <string>

namespace wirebird::tcp {

class pacing : public dialogue {
 protected:
  /// A connection over `round_trip` with a congestion window of 160 segments of 1000 bytes.
  void begin(duration round_trip) {
    start({});
    send({.flags = "S", .mss = 1000, .ws = 7, .sack_ok = true});
    said.clear();
    clock_.advance(round_trip);
    send({.seq = 1, .ack = 1});
    for (std::uint32_t segments = 10; segments < 160; segments *= 2) {
      write(std::string(1000 * segments, 'x'));
      skip_for(round_trip);
      sent += 1000 * segments;
      send({.seq = 1, .ack = 1 + sent});
    }
  }
  std::uint32_t sent = 0;
};

TEST_F(pacing, a_large_flush_is_spread_over_half_a_round_trip) {
  begin(100ms);
  ASSERT_EQ(user.below->facts().congestion_window, 160000U);
  write(std::string(160000, 'x'));
  EXPECT_LT(said.size(), 40U);
  EXPECT_GT(said.size(), 10U);
  std::size_t before = said.size();
  for (int i = 0; i < 8; ++i) {
    clock_.advance(5ms);
    iterate();
    EXPECT_LE(said.size(), before + 30);
    before = said.size();
  }
  skip_for(15ms);
  EXPECT_EQ(stack_->counts().sent_bytes.value(), sent + 160000U);
}

TEST_F(pacing, large_segments_keep_the_same_pace) {
  device.sends_attached_text = true;
  begin(100ms);
  write(std::string(160000, 'x'));
  ASSERT_EQ(said.size(), 1U);
  EXPECT_GT(said.front().text.size(), 10000U);
  EXPECT_LT(said.front().text.size(), 40000U);
  skip_for(55ms);
  EXPECT_EQ(stack_->counts().sent_bytes.value(), sent + 160000U);
}

TEST_F(pacing, ends_with_the_first_short_round_trip_after_long_ones) {
  begin(100ms);
  write(std::string(1000, 'x'));
  skip_for(1ms);
  send({.seq = 1, .ack = 1 + sent + 1000});
  write(std::string(160000, 'x'));
  EXPECT_EQ(said.size(), 160U);
  said.clear();
}

TEST_F(pacing, a_window_that_closes_meanwhile_leaves_no_timer_that_ticks) {
  begin(100ms);
  write(std::string(160000, 'x'));
  const auto part = static_cast<std::uint32_t>(1000 * said.size());
  said.clear();
  send({.seq = 1, .ack = 1 + sent + part, .win = 0});
  unsigned wakes = 0;
  for (const instant end = clock_.now() + 200ms; clock_.now() < end; ++wakes) {
    clock_.advance_to(std::min(end, std::max(next_deadline(), clock_.now() + 1us)));
    iterate();
  }
  EXPECT_LT(wakes, 20U);
  said.clear();
}

TEST_F(pacing, on_a_lan_nothing_is_held_back) {
  begin(1ms);
  write(std::string(160000, 'x'));
  EXPECT_EQ(said.size(), 160U);
  said.clear();
}

}  // namespace wirebird::tcp
