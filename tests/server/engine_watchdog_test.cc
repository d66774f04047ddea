#include "control/keeper/engine_watchdog.hh"

#include <chrono>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

/// The silent engine repeats these activities. returns: the round that kills it, or 0.
unsigned fatal_round(const std::vector<process_activity>& activities, bool is_ready = true) {
  engine_watchdog watchdog([](keeper_report, std::string_view) {});
  for (unsigned round = 0; round < 1000; ++round)
    if (watchdog.finds_hang(
            {is_ready, false, std::chrono::seconds(3), activities[round % activities.size()]},
            instant()))
      return round + 1;
  return 0;
}

TEST(engine_watchdog, a_spinning_engine_gets_more_time_than_an_idle_one) {
  EXPECT_EQ(fatal_round({process_activity::idle}), 5U);
  EXPECT_EQ(fatal_round({process_activity::spinning}), 45U);
  EXPECT_EQ(fatal_round({process_activity::spinning, process_activity::idle}), 45U);
}

TEST(engine_watchdog, an_engine_that_works_now_and_then_lives) {
  EXPECT_EQ(
      fatal_round({process_activity::spinning, process_activity::idle, process_activity::working}),
      0U);
}

TEST(engine_watchdog, rounds_without_a_cpu_prove_nothing) {
  EXPECT_EQ(fatal_round({process_activity::starved}), 0U);
  EXPECT_EQ(fatal_round({process_activity::starved, process_activity::spinning}), 90U);
}

TEST(engine_watchdog, a_recovery_may_compute_without_writing) {
  EXPECT_EQ(fatal_round({process_activity::spinning}, false), 0U);
  EXPECT_EQ(fatal_round({process_activity::idle}, false), 300U);
}

}  // namespace
}  // namespace wirebird::agent
