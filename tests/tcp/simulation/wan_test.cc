#include "tests/support/seeds.hh"
#include "tests/tcp/simulation/aged_pair.hh"
#include "tests/tcp/simulation/path_trials.hh"

#include <array>
#include <cstdint>
#include <string>

#include <gtest/gtest.h>

// Long paths in virtual time: what a path does to throughput follows from the algorithms alone.
namespace wirebird::tcp {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t length = 40'000'000;

/// returns: how long the bytes take over a round trip of 20 ms.
duration time_over(aged_pair& pair) {
  const auto took = pair.exchange(std::array{length, std::uint64_t{0}}, 1h);
  EXPECT_TRUE(took);
  return took.value_or(1h);
}

duration undisturbed() {
  aged_pair pair({1, 1}, {.delay = 10ms});
  return time_over(pair);
}

TEST(wan, late_packets_cost_next_to_nothing) {
  aged_pair pair({1, 1}, {.reordering = 5, .delay = 10ms, .held_back = 3ms});
  EXPECT_LT(time_over(pair), undisturbed() * 5 / 4);
  const counters& counts = pair.ends[0]->tcp->counts();
  EXPECT_GT(counts.spurious_retransmits.value(), 0U);
  EXPECT_EQ(counts.timeouts.value(), 0U);
}

// The path holds 250 kB. The peer's window doubles in steps, and stops the sender between them.
TEST(wan, slow_start_ends_on_a_standing_queue_also_behind_the_peers_window) {
  const sim::faults path{.reordering = 5,
                         .delay = 10ms,
                         .held_back = 3ms,
                         .bytes_per_second = bytes_per_second(100),
                         .queue_bytes = 1'000'000};
  aged_pair pair({1, 1}, path, 1500, 1);
  ASSERT_TRUE(pair.exchange(std::array<std::uint64_t, 2>{8'000'000, 0}, 1h));
  const std::uint64_t threshold = pair.ends[0]->below->facts().threshold;
  EXPECT_GT(threshold, 250'000U);
  EXPECT_LT(threshold, 750'000U);
}

/// returns: how long side 1 takes to get `length` bytes over a round trip of 100 ms.
duration upload(aged_pair& pair) {
  const auto took = pair.exchange(std::array{length, std::uint64_t{0}}, 1h);
  EXPECT_TRUE(took);
  return took.value_or(1h);
}

TEST(wan, the_receive_window_grows_with_the_path) {
  aged_pair pair({1, 1}, {.delay = 50ms});
  EXPECT_LT(upload(pair), 3s) << "with 256 KiB for each round trip it takes 15 s";
  const std::uint64_t before = pair.ends[0]->tcp->counts().retransmitted.value();
  unsigned number = 0;
  pair.loses = [&number](unsigned from, const segment& what) {
    return from == 0 && what.payload_bytes > 0 && ++number == 3000;
  };
  static_cast<void>(upload(pair));
  EXPECT_EQ(pair.ends[0]->tcp->counts().retransmitted.value(), before + 1)
      << "what overtook the lost segment was kept";
}

TEST(wan, a_window_that_loses_every_tenth_segment_is_repaired_without_a_timeout) {
  aged_pair pair({1, 1}, {.delay = 10ms});
  ASSERT_TRUE(pair.exchange(std::array{length, std::uint64_t{0}}, 1h));
  unsigned number = 0;
  pair.loses = [&number](unsigned from, const segment& what) {
    return from == 0 && what.payload_bytes > 0 && number < 100 && ++number % 10 == 5;
  };
  const auto took = pair.exchange(std::array{std::uint64_t{400000}, std::uint64_t{0}}, 1h);
  ASSERT_TRUE(took);
  EXPECT_LT(*took, 150ms);
  const counters& counts = pair.ends[0]->tcp->counts();
  EXPECT_EQ(counts.timeouts.value(), 0U);
  EXPECT_EQ(counts.retransmitted.value(), 10U) << "nothing but what was lost";
}

// Far below what any path reaches today, and far above what a stack gets that waits for timeouts.
TEST(wan, no_path_is_left_unused_or_silent) {
  constexpr double least_part = 0.25;
  constexpr duration longest_silence = 5s;
  const auto [first, last] = support::seeds_up_to(6);
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    SCOPED_TRACE("WIREBIRD_SEEDS=" + std::to_string(seed));
    random dice(seed);
    const sim::faults path = some_path(dice);
    const bulk_result got = move_bulk(path, 20s, seed);
    ASSERT_FALSE(got.is_wrong);
    EXPECT_GT(got.megabits, least_part * expected_megabits(path));
    EXPECT_LT(got.longest_silence, longest_silence);
  }
}

}  // namespace
}  // namespace wirebird::tcp
