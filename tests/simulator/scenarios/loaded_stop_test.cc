// The length and the losses of a stop for groups of all sizes, beside nats-server's schedule.
#include "tests/simulator/scenarios/loaded_stop.hh"

#include <cstdlib>
#include <iostream>

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

void compare_with_nats_server(const group_shape& shape) {
  // A member is trusted one grace period after its first request, which is late by chance at a low
  // load. Single stops of a small group then exceed the limit below, and only their mean keeps it.
  const unsigned small_group_runs = shape.load_percent <= 10 ? 16 : 2;
  const unsigned runs = shape.members <= 8 ? small_group_runs : 1;
  const stop_result ours = sum_of_stops(shape, runs, stop_schedule::wirebird);
  const stop_result theirs = sum_of_stops(shape, runs, stop_schedule::nats_server);
  std::cout << shape.on_stopping_node << " of " << shape.members << " members at "
            << shape.load_percent << " % on " << shape.workers << " workers: " << ours.missed
            << " of " << ours.requests << " requests missed (reference: " << theirs.missed << " of "
            << theirs.requests << "), " << ours.length / 1ms / runs << " ms on average and "
            << ours.longest / 1ms << " ms at most (reference: " << theirs.length / 1ms / runs
            << " ms)\n";
  EXPECT_EQ(ours.lost, 0U);
  // A member's queue exceeds the timeout by chance, too, and then delays a series of requests.
  EXPECT_LE(ours.missed, theirs.missed + ours.requests / 100);
  if (shape.leaf_nodes > 0) {
    EXPECT_LE(ours.longest, shape.grace_period + 1s * shape.leaf_nodes);
  } else {
    EXPECT_LE(ours.length, theirs.length * 5 / 4);
  }
}

TEST(loaded_stop, small_groups_keep_their_capacity) {
  compare_with_nats_server({2, 1, 70});
  compare_with_nats_server({8, 4, 70, 4});
  compare_with_nats_server({8, 7, 10, 2});
}

TEST(loaded_stop, a_large_group_leaves_within_a_short_duration) {
  compare_with_nats_server({.members = 30,
                            .on_stopping_node = 27,
                            .load_percent = 50,
                            .workers = 3,
                            .lame_duck_duration = 30s});
}

TEST(loaded_stop, busy_members_with_two_answers_leave_after_their_last) {
  compare_with_nats_server({8, 4, 60, 4, answer_style::two});
}

TEST(loaded_stop, idle_members_with_two_answers_take_a_grace_period_each) {
  const stop_result ours =
      sum_of_stops({4, 2, 10, 2, answer_style::two}, 1, stop_schedule::wirebird);
  EXPECT_EQ(ours.missed, 0U);
  EXPECT_GE(ours.length, default_grace_period * 3 / 2);
  // The first one uses the grace period of the server.
  EXPECT_LE(ours.length, default_grace_period * 2 + 3s);
}

TEST(loaded_stop, jobs_without_a_reply_subject_need_no_grace_period) {
  compare_with_nats_server({12, 6, 10, 2, answer_style::no_reply_subject});
}

TEST(loaded_stop, a_busy_group_serves_through_a_grace_period_of_most_of_the_duration) {
  compare_with_nats_server({.members = 4,
                            .on_stopping_node = 3,
                            .load_percent = 50,
                            .grace_period = 25s,
                            .lame_duck_duration = 30s});
}

TEST(loaded_stop, leaf_nodes_leave_one_after_the_other) {
  for (const unsigned leaves : {1U, 6U})
    compare_with_nats_server({.members = 8,
                              .on_stopping_node = leaves == 1 ? 4 : leaves,
                              .load_percent = 70,
                              .workers = 3,
                              .leaf_nodes = leaves});
}

// WIREBIRD_SOAK adds the large groups and the highest load.
TEST(loaded_stop, all_sizes_and_loads) {
  if (std::getenv("WIREBIRD_SOAK") == nullptr) return compare_with_nats_server({30, 15, 10, 4});
  for (const unsigned members : {2U, 8U, 30U, 100U})
    for (const unsigned load : {10U, 80U})
      for (const unsigned leaving : {members / 2, members - (members + 9) / 10})
        compare_with_nats_server({members, leaving, load, 4});
}

}  // namespace

}  // namespace wirebird::simulator
