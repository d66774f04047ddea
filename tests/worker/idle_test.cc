#include "dataplane/worker/idle.hh"

#include <gtest/gtest.h>

namespace wirebird::worker {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr instant start{std::chrono::seconds(100)};

TEST(idle, polls_on_for_a_while_after_a_message) {
  idle policy(idle_policy::adaptive);
  policy.on_messages(start);
  EXPECT_EQ(policy.rest(start, never), duration::zero());
  EXPECT_EQ(policy.rest(start + microseconds(40), never), duration::zero());
  EXPECT_GT(policy.rest(start + microseconds(100), never), duration::zero());
}

TEST(idle, sleeps_no_longer_than_to_the_next_deadline) {
  idle policy(idle_policy::adaptive);
  policy.on_messages(start);
  const instant quiet = start + milliseconds(1);
  EXPECT_EQ(policy.rest(quiet, quiet + microseconds(300)), microseconds(300));
  EXPECT_EQ(policy.rest(quiet, quiet), duration::zero());
  EXPECT_EQ(policy.rest(quiet, start), duration::zero());
}

TEST(idle, without_any_deadline_it_looks_again_within_the_bound) {
  idle policy(idle_policy::adaptive);
  policy.on_messages(start);
  EXPECT_EQ(policy.rest(start + milliseconds(1), never), idle::first_sleep_max);
}

/// Sleeps for as long as the policy says. returns: that time.
duration sleep_through(idle& policy, instant& now, instant deadline = never) {
  const duration time = policy.rest(now, deadline);
  now += time;
  return time;
}

TEST(idle, a_worker_without_events_wakes_six_times_a_second) {
  for (const idle_policy kind : {idle_policy::adaptive, idle_policy::sleep}) {
    idle policy(kind);
    int sleeps = 0;
    for (instant now = start; now < start + std::chrono::seconds(10); ++sleeps) {
      ASSERT_LT(sleep_through(policy, now), milliseconds(200)) << "the age of a heartbeat";
      policy.on_busy(now);  // writes the heartbeat
    }
    EXPECT_LE(sleeps, 60);
  }
}

TEST(idle, only_the_first_sleep_after_an_event_is_short) {
  idle policy(idle_policy::adaptive);
  instant now = start;
  const auto expect_short_then_long = [&](const char* event) {
    EXPECT_EQ(sleep_through(policy, now), idle::first_sleep_max) << event;
    EXPECT_EQ(sleep_through(policy, now), idle::sleep_time_max) << event;
  };
  expect_short_then_long("the start");
  policy.on_messages(now);
  now += milliseconds(1);
  expect_short_then_long("a message");
  now += policy.rest(now, never) / 2;
  expect_short_then_long("a wake-up");
  EXPECT_EQ(sleep_through(policy, now, now + milliseconds(50)), milliseconds(50));
  expect_short_then_long("a timer");
  now += policy.rest(now, now + idle::sleep_time_max + milliseconds(1)) + milliseconds(2);
  expect_short_then_long("a timer that a late wake-up has reached");
}

TEST(idle, wakes_before_the_next_message_is_due_by_as_much_as_the_kernel_is_late) {
  for (const duration late :
       {duration(microseconds(0)), duration(microseconds(60)), duration(microseconds(280))}) {
    idle policy(idle_policy::adaptive);
    instant now = start;
    duration sleep{};
    for (int i = 0; i < 100; ++i) {
      policy.on_messages(now);
      sleep = policy.rest(now, never);
      policy.on_busy(now + sleep + late);
      now += milliseconds(1);
    }
    EXPECT_NEAR(static_cast<double>((sleep + std::min(late, idle::lead_max)).count()),
                static_cast<double>((1000 / 16 * gap_forecast::slice).count()), 2000);
  }
}

TEST(idle, is_awake_in_time_for_most_messages_where_the_kernel_is_late_by_turns) {
  idle policy(idle_policy::adaptive);
  instant now = start;
  int in_time = 0;
  constexpr int messages = 400;
  for (int i = 0; i < 2 * messages; ++i) {
    policy.on_messages(now);
    const instant woken = now + policy.rest(now, never) + microseconds(40 + 20 * (i % 4));
    static_cast<void>(policy.rest(woken, never));
    now += milliseconds(1);
    if (i >= messages && woken <= now) ++in_time;
  }
  EXPECT_GE(in_time, messages * 3 / 4);
  EXPECT_LT(in_time, messages);
}

TEST(idle, sleeps_where_polling_takes_the_processor_from_another_worker) {
  idle policy(idle_policy::adaptive);
  policy.on_messages(start);
  ASSERT_EQ(policy.rest(start, never), duration::zero());
  EXPECT_EQ(policy.sleep(start, never), idle::first_sleep_max);
  EXPECT_EQ(policy.sleep(start, start + microseconds(300)), microseconds(300));
}

TEST(idle, work_after_an_early_wake_is_not_taken_for_a_late_one) {
  idle policy(idle_policy::adaptive);
  instant now = start;
  duration first{};
  duration sleep{};
  for (int i = 0; i < 100; ++i) {
    policy.on_messages(now);
    sleep = policy.rest(now, never);
    if (i == 50) first = sleep;
    policy.on_busy(now + sleep / 2);
    static_cast<void>(policy.rest(now + sleep + microseconds(100), never));
    now += milliseconds(1);
  }
  EXPECT_EQ(sleep, first);
}

/// Lets a polling worker lose its CPU for 2 ms. returns: the time at which it runs again.
instant preempt(idle& policy, instant now) {
  policy.on_messages(now);
  EXPECT_EQ(policy.rest(now, never), duration::zero());
  policy.on_busy(now + milliseconds(2));
  return now + milliseconds(2);
}

bool polls_after_a_message(idle& policy, instant now) {
  policy.on_messages(now);
  const bool polls = policy.rest(now, never) == duration::zero();
  policy.on_busy(now);
  return polls;
}

TEST(idle, stops_polling_while_another_task_competes_for_the_cpu) {
  idle policy(idle_policy::adaptive);
  instant now = preempt(policy, preempt(policy, start));
  EXPECT_TRUE(polls_after_a_message(policy, now));
  now = preempt(policy, now);
  EXPECT_FALSE(polls_after_a_message(policy, now));
  EXPECT_TRUE(polls_after_a_message(policy, now + cpu_contention::backoff_min));
}

TEST(idle, rare_pauses_of_the_machine_are_not_contention) {
  idle policy(idle_policy::adaptive);
  instant now = start;
  for (int i = 0; i < 5; ++i) {
    now = preempt(policy, now + cpu_contention::window);
    EXPECT_TRUE(polls_after_a_message(policy, now));
  }
}

TEST(cpu_contention, lasts_longer_while_the_other_task_stays_and_is_forgotten_afterwards) {
  cpu_contention contention;
  instant now = start;
  const auto detect = [&] {
    for (unsigned i = 0; i < cpu_contention::delays_min; ++i)
      contention.on_delay(milliseconds(1), now);
    const instant begin = now;
    while (contention.is_contended(now)) now += milliseconds(1);
    return now - begin;
  };
  for (const int expected : {250, 500, 1000, 2000, 4000, 4000})
    EXPECT_EQ(detect(), milliseconds(expected));
  now += cpu_contention::backoff_max;
  EXPECT_EQ(detect(), cpu_contention::backoff_min);
}

/// returns: the share of the time in which a worker polls between messages at a steady pace.
double polled_share(idle_policy chosen, duration gap) {
  constexpr int messages = 1000;
  idle policy(chosen);
  duration polled{};
  for (instant arrival = start; arrival < start + 2 * messages * gap; arrival += gap) {
    policy.on_messages(arrival);
    policy.on_busy(arrival);
    for (instant now = arrival; now < arrival + gap;) {
      const duration sleep = policy.rest(now, never);
      if (sleep == duration::zero() && now >= start + messages * gap) polled += microseconds(1);
      now += std::max<duration>(sleep, microseconds(1));
    }
  }
  return static_cast<double>(polled.count()) / static_cast<double>((messages * gap).count());
}

TEST(idle, the_sleep_policy_polls_only_through_gaps_that_cost_less_than_a_wake_up) {
  EXPECT_EQ(polled_share(idle_policy::sleep, microseconds(10)), 1);
  for (const int gap : {25, 100, 1000}) {
    EXPECT_EQ(polled_share(idle_policy::sleep, microseconds(gap)), 0) << gap;
    EXPECT_GT(polled_share(idle_policy::adaptive, microseconds(gap)), 0) << gap;
  }
}

TEST(idle, the_sleep_policy_wakes_for_deadlines_but_not_for_expected_messages) {
  idle policy(idle_policy::sleep);
  instant now = start;
  for (int i = 0; i < 100; ++i) policy.on_messages(now += milliseconds(1));
  EXPECT_EQ(policy.rest(now, never), idle::first_sleep_max);
  EXPECT_EQ(policy.rest(now, now + microseconds(300)), microseconds(300));
}

TEST(idle, spinning_never_sleeps) {
  idle policy(idle_policy::spin);
  policy.on_messages(start);
  EXPECT_EQ(policy.rest(start + std::chrono::hours(1), never), duration::zero());
}

}  // namespace
}  // namespace wirebird::worker
