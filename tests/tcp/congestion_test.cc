#include "dataplane/tcp/congestion/cubic.hh"
#include "dataplane/tcp/congestion/prr.hh"
#include "dataplane/tcp/limits.hh"

#include <chrono>
#include <cmath>
#include <cstdint>

#include <gtest/gtest.h>

namespace wirebird::tcp {

using namespace std::chrono_literals;

namespace {

constexpr std::uint32_t mss = 1000;
constexpr duration round_trip = 100ms;

/// A window that is always used, and a path without a queue.
struct path {
  cubic window{mss};
  instant now{1h};

  void pass(unsigned round_trips) {
    for (; round_trips > 0; --round_trips) {
      now += round_trip;
      const std::uint32_t segments = window.window() / mss;
      for (std::uint32_t i = 0; i < segments; ++i) window.on_ack(mss, true, round_trip, now);
    }
  }
};

TEST(cubic, doubles_per_round_trip_until_the_first_loss) {
  path one;
  EXPECT_EQ(one.window.window(), 10 * mss);
  one.pass(3);
  EXPECT_EQ(one.window.window(), 80 * mss);
  one.window.on_loss();
  EXPECT_EQ(one.window.window(), 56 * mss) << "RFC 9438 4.6";
  EXPECT_FALSE(one.window.is_in_slow_start());
}

// RFC 9438 4.2: back at W_max after K = cbrt(W_max * (1 - 0.7) / 0.4) seconds, slow around it.
TEST(cubic, returns_to_where_the_loss_was_and_waits_there) {
  path one;
  one.pass(6);
  const double peak = one.window.window() / mss;
  one.window.on_loss();
  const double turn = std::cbrt(peak * 0.3 / 0.4);
  one.pass(static_cast<unsigned>(turn / 2 * 10));
  EXPECT_GT(one.window.window(), 0.9 * peak * mss);
  one.pass(static_cast<unsigned>(turn / 2 * 10));
  EXPECT_NEAR(one.window.window(), peak * mss, 0.02 * peak * mss);
  one.pass(static_cast<unsigned>(turn * 10));
  EXPECT_GT(one.window.window(), 1.2 * peak * mss) << "beyond, it looks for more";
}

TEST(cubic, a_window_that_is_not_used_does_not_grow) {
  path one;
  one.pass(3);
  one.window.on_loss();
  for (int i = 0; i < 1000; ++i) {
    one.now += 100ms;
    one.window.on_ack(mss, false, round_trip, one.now);
  }
  EXPECT_EQ(one.window.window(), 56 * mss);
  one.pass(1);
  EXPECT_LT(one.window.window(), 60 * mss) << "nor does the time count";
}

TEST(cubic, a_timeout_starts_from_one_segment_and_a_false_one_is_undone) {
  path one;
  one.pass(2);
  one.window.on_timeout(false);
  EXPECT_EQ(one.window.window(), mss);
  EXPECT_EQ(one.window.threshold(), 28 * mss);
  one.window.on_timeout(true);
  EXPECT_EQ(one.window.threshold(), 28 * mss) << "once for the same data (RFC 5681 3.1)";
  one.window.undo();
  EXPECT_EQ(one.window.window(), 40 * mss);
  EXPECT_TRUE(one.window.is_in_slow_start());
}

TEST(cubic, a_larger_segment_fits_into_the_least_window) {
  cubic window(500);
  window.on_timeout(false);
  window.set_mss(1460);
  EXPECT_EQ(window.window(), 1460U);
}

/// Nothing is lost. `queue_of`: what a window of so many segments adds to the round trip.
void play_slow_start(cubic& window, duration (*queue_of)(std::uint32_t segments)) {
  sequence una{0xffff0000};
  instant now{1h};
  unsigned rounds = 0;
  for (; rounds < 30 && window.threshold() == limits::congestion_window_max; ++rounds) {
    const std::uint32_t segments = window.window() / mss;
    const sequence nxt = una + segments * mss;
    const duration queue = queue_of(segments);
    now += round_trip + queue;
    for (std::uint32_t i = 0; i < segments; ++i) {
      una = una + mss;
      window.on_round_trip(una, nxt + i * mss, round_trip + queue);
      window.on_ack(mss, true, round_trip, now);
    }
  }
  EXPECT_LT(rounds, 15U);
}

// RFC 9406: round trips grow by an eighth.
TEST(cubic, slow_start_ends_where_a_queue_builds_up) {
  cubic window(mss);
  play_slow_start(window,
                  [](std::uint32_t segments) { return duration(segments > 200 ? 20ms : 0ms); });
  EXPECT_GT(window.window(), 200 * mss);
  EXPECT_LT(window.window(), 2000 * mss) << "five rounds at a quarter of the growth";
}

/// In front of a path that holds 200 segments.
duration growing_queue(std::uint32_t segments) {
  return segments > 200 ? round_trip * (segments - 200) / 200 : duration::zero();
}

TEST(cubic, slow_start_ends_early_where_the_queue_grows_with_the_window) {
  cubic window(mss);
  play_slow_start(window, growing_queue);
  EXPECT_GT(window.window(), 200 * mss);
  EXPECT_LT(window.window(), 700 * mss);
}

// RFC 9438 4.9.
TEST(cubic, a_false_alarm_leaves_no_trace) {
  path plain;
  path alarmed;
  alarmed.window.on_loss();
  alarmed.window.undo();
  for (path* each : {&plain, &alarmed}) {
    play_slow_start(each->window, growing_queue);
    each->pass(30);
  }
  EXPECT_EQ(alarmed.window.window(), plain.window.window());
}

// RFC 6937, the example of its section 4: one loss in a window of 20.
TEST(prr, spreads_the_reduction_over_a_round_trip) {
  prr one;
  one.begin(20 * mss, 10 * mss);
  std::uint32_t pipe = 19 * mss;
  std::uint32_t sent = 0;
  for (int i = 0; i < 19; ++i) {
    pipe -= mss;
    const std::uint32_t room = one.on_ack(mss, pipe, mss) - pipe;
    if (room < mss) continue;
    EXPECT_LT(room, 2 * mss) << "one at a time";
    one.on_sent(mss);
    pipe += mss;
    ++sent;
  }
  EXPECT_EQ(sent, 10U);
  EXPECT_EQ(pipe, 10 * mss);
}

TEST(prr, after_a_loss_of_nearly_everything_it_grows_like_slow_start) {
  prr one;
  one.begin(20 * mss, 10 * mss);
  EXPECT_EQ(one.on_ack(mss, 0, mss), 2 * mss);
  one.on_sent(2 * mss);
  EXPECT_EQ(one.on_ack(mss, mss, mss), 3 * mss);
}

}  // namespace
}  // namespace wirebird::tcp
