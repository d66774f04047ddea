// The receive window of a publisher whose round trip changes during the connection.
#include "dataplane/base/flow_limits.hh"
#include "tests/tcp/dialogue.hh"

#include <algorithm>
#include <cstdint>
#include <string>

namespace wirebird::tcp {
namespace {

/// The parameter says whether the publisher uses timestamps.
class changing_path : public dialogue, public ::testing::WithParamInterface<bool> {
 protected:
  static constexpr std::uint32_t mss = 1400;
  static constexpr std::uint32_t near_window_max = 48 * 1024;

  changing_path() { start({.receive_ring_frames = 64}); }

  void join(duration round_trip) {
    send(with_stamps({.flags = "S", .mss = mss, .ws = 7}));
    hear();
    edge_ = next_ + receive_window_min;
    clock_.advance(round_trip);
    send(with_stamps({.seq = 1, .ack = 1}));
  }

  /// Once in each `period`, sends up to `most` bytes as the window allows. Probes are answered
  /// after `round_trip`. returns: the last window.
  std::uint32_t publish(duration length, duration period, duration round_trip, std::uint32_t most) {
    for (const instant end = clock_.now() + length; clock_.now() < end;) {
      clock_.advance(round_trip);
      if (is_probed_) send({.seq = next_, .ack = 1});
      is_probed_ = false;
      clock_.advance(period - round_trip);
      for (const std::uint32_t stop = std::min(edge_, next_ + most); next_ + mss <= stop;) {
        send(with_stamps({.seq = next_, .ack = 1, .text = std::string(mss, 'x')}));
        next_ += mss;
      }
      stack_->on_input_drained(clock_.now() + 1ns);
      hear();
    }
    return edge_ - next_;
  }
  std::uint32_t flood(duration length, duration round_trip) {
    return publish(length, round_trip, round_trip, 200'000);
  }

 private:
  [[nodiscard]] spoken with_stamps(spoken what) const {
    if (!GetParam()) return what;
    what.ts = static_cast<std::uint32_t>(1 + clock_.since_start() / 1ms);
    what.echo = echo_;
    return what;
  }
  void hear() {
    for (const spoken& each : said) {
      is_probed_ = is_probed_ || (each.flags == "A" && each.seq == 0);
      echo_ = each.ts.value_or(0);
      edge_ = each.ack + (each.win.value_or(0) << limits::window_shift);
    }
    said.clear();
    raw_said.clear();
    user.received.clear();
  }

  std::uint32_t next_ = 1;
  std::uint32_t edge_ = 0;
  std::uint32_t echo_ = 0;
  bool is_probed_ = false;
};

TEST_P(changing_path, window_grows_behind_a_syn_proxy_and_shrinks_on_a_short_path) {
  join(50us);
  EXPECT_LT(flood(800ms, 100ms), near_window_max);
  EXPECT_GT(flood(4s, 100ms), 200'000U);
  EXPECT_LT(publish(1500ms, 2ms, 50us, 5000), near_window_max);
}

TEST_P(changing_path, window_follows_a_line_that_fails_over) {
  join(1ms);
  static_cast<void>(flood(20ms, 1ms));
  EXPECT_GT(flood(4s, 40ms), 200'000U);
}

TEST_P(changing_path, near_publisher_that_pauses_keeps_a_small_window) {
  join(50us);
  EXPECT_LT(publish(10s, 50ms, 50us, 6000), near_window_max);
  EXPECT_LE(stack_->counts().round_trip_probes.value(), GetParam() ? 0U : 10U);
  EXPECT_EQ(stack_->counts().keepalives.value(), 0U);
}

TEST_P(changing_path, window_follows_a_second_increase) {
  join(50us);
  EXPECT_GT(flood(4s, 20ms), 200'000U);
  EXPECT_GT(flood(20s, 200ms), 200'000U);
}

TEST_P(changing_path, queue_of_a_slow_line_does_not_inflate_the_window) {
  constexpr duration time_per_byte = 1us;
  join(50us);
  std::uint32_t window = receive_window_min;
  for (int round = 0; round < 1000; ++round) {
    window = flood(1ns, window * time_per_byte);
    ASSERT_LT(window, near_window_max) << round;
  }
}

INSTANTIATE_TEST_SUITE_P(timestamps, changing_path, ::testing::Bool());

class shortening_path : public changing_path {};

TEST_P(shortening_path, takes_the_large_window_of_a_distant_publisher_back) {
  join(40ms);
  EXPECT_GT(flood(200ms, 40ms), 200'000U);
  EXPECT_LT(publish(100ms, 100us, 100us, 3000), near_window_max);
}

INSTANTIATE_TEST_SUITE_P(timestamps, shortening_path, ::testing::Values(true));

}  // namespace
}  // namespace wirebird::tcp
