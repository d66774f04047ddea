#include "tests/tcp/simulation/simulation.hh"

#include "tests/support/seeds.hh"
#include "tests/tcp/simulation/world.hh"

#include <chrono>
#include <cstdlib>
#include <iostream>
#include <string>

#include <gtest/gtest.h>

namespace wirebird::tcp {
namespace {

TEST(simulation, streams_arrive_whole_whatever_the_wire_does) {
  simulation_totals totals;
  const auto [first, last] = support::seeds_up_to(110);
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    const std::string wrong = simulate(seed, sabotage::none, totals);
    EXPECT_EQ(wrong, "") << "WIREBIRD_SEEDS=" << seed;
  }
  std::cout << totals.simulated_seconds << " s simulated, " << totals.segments << " segments, "
            << totals.forged << " forged, " << totals.too_big << " too big, " << totals.restarts
            << " restarts, " << totals.timeouts << " timeouts, " << totals.fast_retransmits
            << " fast retransmits, " << totals.challenges << " challenge ACKs, " << totals.paws
            << " dropped by PAWS, " << totals.cookies << " cookies, " << totals.path_mtu_lowered
            << " path MTUs lowered, " << totals.time_wait_reused << " out of TIME_WAIT\n";
  if (last - first < 99) return;
  // A simulation in which nothing goes wrong shows nothing.
  EXPECT_GT(totals.forged, 100U);
  EXPECT_GT(totals.too_big, 100U);
  EXPECT_GT(totals.restarts, 5U);
  EXPECT_GT(totals.timeouts, 100U);
  EXPECT_GT(totals.fast_retransmits, 20U);
  EXPECT_GT(totals.challenges, 100U);
  EXPECT_GT(totals.cookies, 10U);
  EXPECT_GT(totals.path_mtu_lowered, 10U);
  EXPECT_GT(totals.time_wait_reused, 0U);
  EXPECT_GT(totals.cut, 100U);
  EXPECT_GT(totals.joined, 100U);
}

// WIREBIRD_SOAK plays a day.
TEST(simulation, stacks_that_live_for_hours_leak_nothing) {
  const std::chrono::hours length(std::getenv("WIREBIRD_SOAK") != nullptr ? 24 : 2);
  const std::uint64_t seed = support::seeds_up_to(1).first;
  simulation_totals totals;
  EXPECT_EQ(world(seed, sabotage::none, totals).live(length), "") << "WIREBIRD_SEEDS=" << seed;
  EXPECT_GT(totals.timeouts, 0U);
  std::cout << totals.simulated_seconds << " s simulated, " << totals.segments << " segments\n";
}

/// returns: in how many of a dozen simulations the sabotage was found; `finding`: as what.
unsigned found(sabotage how, std::string& finding) {
  unsigned count = 0;
  simulation_totals totals;
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    const std::string wrong = simulate(seed, how, totals);
    if (wrong.empty()) continue;
    ++count;
    finding += wrong + "; ";
  }
  return count;
}

TEST(simulation, finds_what_is_broken_on_purpose) {
  const struct {
    sabotage how;
    const char* sign;
  } cases[] = {
      {sabotage::wrong_byte, "wrong byte at"},
      {sabotage::shrunk_window, "right edge moves back"},
      {sabotage::ack_too_far, "an ACK of what was never sent"},
      {sabotage::kept_frame, "1 frames left"},
      {sabotage::endless_loss, "ended: "},
      {sabotage::exact_resets, "ended: peer reset"},
  };
  for (const auto& each : cases) {
    std::string finding;
    EXPECT_GE(found(each.how, finding), 3U) << each.sign;
    EXPECT_NE(finding.find(each.sign), std::string::npos) << each.sign << " in " << finding;
  }
}

}  // namespace
}  // namespace wirebird::tcp
