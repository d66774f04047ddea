#include "control/server/workers/heap_sweep_rule.hh"

#include <chrono>
#include <cstddef>

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

class heap_sweeps : public ::testing::Test {
 protected:
  /// The heap has `mebibytes` for so long. returns: the number of sweeps.
  int run(int seconds, std::size_t mebibytes) {
    int sweeps = 0;
    for (int i = 0; i < seconds; ++i) {
      now_ += std::chrono::seconds(1);
      if (now_ >= rule_.next_sample() && rule_.on_sample(mebibytes << 20U, now_)) ++sweeps;
    }
    return sweeps;
  }

  heap_sweep_rule rule_;
  instant now_{std::chrono::hours(1)};
};

TEST_F(heap_sweeps, once_when_a_burst_is_30_seconds_old) {
  EXPECT_EQ(run(5, 300), 0);
  EXPECT_EQ(run(25, 10), 0);
  EXPECT_EQ(run(5, 10), 1);
  EXPECT_EQ(run(3600, 10), 0);
}

TEST_F(heap_sweeps, once_for_a_heap_that_has_shrunk_in_steps) {
  EXPECT_EQ(run(5, 300) + run(5, 200) + run(5, 100) + run(3600, 10), 1);
}

TEST_F(heap_sweeps, never_between_bursts_that_repeat) {
  for (int i = 0; i < 100; ++i) EXPECT_EQ(run(5, 300) + run(20, 10), 0);
}

TEST_F(heap_sweeps, only_after_much_was_freed) {
  EXPECT_EQ(run(60, 25) + run(60, 10), 0);
  EXPECT_EQ(run(60, 1000) + run(60, 900), 0);
  EXPECT_EQ(run(60, 850), 1);
}

}  // namespace
}  // namespace wirebird::agent
