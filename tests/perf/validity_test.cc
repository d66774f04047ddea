#include "perf/load/run/validity.hh"

#include "perf/load/run/tally.hh"

#include <memory>
#include <optional>

#include <gtest/gtest.h>

namespace wirebird::load {
namespace {

std::optional<flaw> only_flaw_of(const report& out) {
  EXPECT_FALSE(out.failed());
  EXPECT_LE(out.warnings().size(), 1U);
  return out.warnings().empty() ? std::nullopt : std::optional(out.warnings()[0].kind);
}

std::optional<flaw> closed_loop_flaw(const thread_times& times) {
  report out;
  judge_closed_loop(load_of(times), out);
  return only_flaw_of(out);
}

std::optional<flaw> open_loop_flaw(const open_loop_facts& facts) {
  report out;
  judge_open_loop({.busy = 1}, facts, out);
  return only_flaw_of(out);
}

TEST(load_validity, a_generator_that_never_waits_for_the_server_is_the_limit) {
  EXPECT_FALSE(closed_loop_flaw({.wall = 1, .cpu = 0.6, .slept = 0.4, .runnable = 0}));
  EXPECT_EQ(closed_loop_flaw({.wall = 1, .cpu = 0.97, .runnable = 0}), flaw::generator_limit);
  // The kernel has left software interrupts out of the CPU time.
  EXPECT_EQ(closed_loop_flaw({.wall = 1, .cpu = 0.6, .runnable = 0}), flaw::generator_limit);
}

TEST(load_validity, polling_in_vain_is_no_work) {
  EXPECT_FALSE(closed_loop_flaw({.wall = 1, .cpu = 1, .spun = 0.4, .runnable = 0}));
}

TEST(load_validity, other_work_and_a_hypervisor_can_starve_the_generator) {
  constexpr flaw starved = flaw::generator_starved;
  EXPECT_EQ(closed_loop_flaw({.wall = 1, .cpu = 0.3, .slept = 0.7, .runnable = 0.2}), starved);
  EXPECT_EQ(closed_loop_flaw({.wall = 1, .cpu = 0.7, .runnable = 0, .stolen = 0.3}), starved);
  EXPECT_EQ(closed_loop_flaw({.wall = 1, .cpu = 0.5}), starved);  // a kernel without schedstat
}

TEST(load_validity, many_short_wake_ups_are_no_starvation) {
  EXPECT_FALSE(closed_loop_flaw(
      {.wall = 1, .cpu = 0.3, .slept = 0.7, .runnable = 0.2, .time_slices = 20'000}));
}

TEST(load_validity, the_measured_time_gets_its_share_of_the_waits_around_it) {
  const thread_times measured{.wall = 1, .cpu = 0.3, .slept = 0.7};
  EXPECT_FALSE(closed_loop_flaw(with_waits_of({.wall = 4, .runnable = 0.2}, measured)));
  EXPECT_EQ(closed_loop_flaw(with_waits_of({.wall = 4, .runnable = 0.8}, measured)),
            flaw::generator_starved);
  EXPECT_DOUBLE_EQ(with_waits_of({.wall = 4, .stolen = 2}, measured).stolen, 0.5);
  EXPECT_FALSE(with_waits_of({.wall = 4}, measured).runnable);
}

TEST(load_validity, an_open_loop_is_the_limit_if_it_sends_late_by_itself) {
  EXPECT_FALSE(open_loop_flaw({10, 50, 0}));
  EXPECT_EQ(open_loop_flaw({40, 50, 0}), flaw::generator_limit);
  EXPECT_EQ(open_loop_flaw({40, 50, 0.09}), flaw::generator_limit);
  EXPECT_FALSE(open_loop_flaw({40, 50, 0.11}));
}

TEST(load_validity, foreign_messages_are_a_warning_unless_own_ones_are_missing_instead) {
  const auto sum = std::make_unique<tally>();
  sum->foreign = 3;
  report shared;
  add_message_faults({}, *sum, shared);
  EXPECT_EQ(only_flaw_of(shared), flaw::foreign_messages);

  sum->sequence.lost = 3;
  report changed;
  add_message_faults({}, *sum, changed);
  EXPECT_EQ(changed.number("garbled"), 3);
  EXPECT_TRUE(changed.failed() && changed.warnings().empty());
}

TEST(load_validity, a_connection_that_ends_under_a_foreign_load_is_no_fault_of_the_server) {
  const auto sum = std::make_unique<tally>();
  sum->foreign = 3;
  sum->sequence.lost = 5000;
  sum->broken = {"a subscriber: the server says: -ERR 'Slow Consumer'"};
  report out;
  EXPECT_THROW(add_message_faults({}, *sum, out), start_error);
}

TEST(load_validity, foreign_messages_excuse_neither_damage_nor_a_lost_server) {
  const auto sum = std::make_unique<tally>();
  sum->foreign = 1;
  sum->broken = {"a subscriber: the server closed the connection"};
  report died;
  add_message_faults({}, *sum, died);
  EXPECT_EQ(died.faults(), sum->broken);
  EXPECT_EQ(died.warnings().size(), 1U);

  sum->garbled = 1;
  sum->broken = {"a subscriber: the server says: -ERR 'Slow Consumer'"};
  report damaged;
  add_message_faults({}, *sum, damaged);
  EXPECT_EQ(damaged.number("garbled"), 1);
  EXPECT_TRUE(damaged.failed());
}

}  // namespace
}  // namespace wirebird::load
