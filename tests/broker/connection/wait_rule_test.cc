// Whether a publisher waits, and how fast subscribers are: the rules without connections.
#include "dataplane/broker/connection/back_pressure/wait_rule.hh"

#include "dataplane/broker/connection/back_pressure/back_pressure.hh"
#include "dataplane/broker/connection/back_pressure/backlog_pace.hh"

#include <chrono>
#include <cstdint>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t mb = 1'000'000;
constexpr std::uint64_t slow_one = 7;
constexpr std::uint64_t other = 8;

class wait_rules : public testing::Test {
 protected:
  duration wait_for(std::uint64_t rate, std::uint64_t offered = backlog_pace::unlimited) {
    return rule.wait_for({slow_one, rate, offered, 5s}, now) - now;
  }
  instant now = instant{} + 1h;
  wait_rule rule;
};

TEST_F(wait_rules, publisher_waits_while_its_only_subscriber_takes_bytes) {
  EXPECT_EQ(wait_for(20 * mb), 5s);
  EXPECT_EQ(wait_for(1000), 5s);
  EXPECT_EQ(wait_for(0), 5s);
}

TEST_F(wait_rules, publisher_does_not_wait_beside_an_unlimited_subscriber) {
  rule.on_delivered(other, backlog_pace::unlimited, now);
  EXPECT_EQ(wait_for(20 * mb), 0s);
  EXPECT_EQ(wait_for(0), 0s);
  EXPECT_TRUE(rule.is_refusing(now));
  EXPECT_FALSE(rule.is_refusing(now + 20ms));
}

TEST_F(wait_rules, publisher_waits_for_a_slightly_slower_subscriber) {
  rule.on_delivered(other, 21 * mb, now);
  EXPECT_GT(wait_for(20 * mb), 0s) << "4.8 %";
  rule.on_delivered(other, 22 * mb, now);
  EXPECT_EQ(wait_for(20 * mb), 0s) << "9 %";
}

TEST_F(wait_rules, rate_before_the_wait_bounds_the_loss_of_others) {
  rule.on_delivered(other, backlog_pace::unlimited, now);
  EXPECT_GT(wait_for(20 * mb, 21 * mb), 0s);
  EXPECT_EQ(wait_for(20 * mb, 22 * mb), 0s);
}

TEST_F(wait_rules, fastest_subscriber_that_keeps_up_counts) {
  rule.on_delivered(other, backlog_pace::unlimited, now);
  rule.on_delivered(other + 1, 20 * mb, now);
  EXPECT_EQ(wait_for(20 * mb), 0s);
}

TEST_F(wait_rules, wait_beside_another_slow_subscriber_is_decided_again_soon) {
  rule.on_delivered(other, backlog_pace::unlimited, now);
  rule.on_delivered(other, 0, now);
  EXPECT_EQ(wait_for(20 * mb), shared_wait_max);
  rule.on_delivered(slow_one, 0, now);
  EXPECT_EQ(wait_for(20 * mb), shared_wait_max);
}

TEST_F(wait_rules, subscriber_without_messages_is_forgotten) {
  rule.on_delivered(other, backlog_pace::unlimited, now);
  now += pace_period + 1ms;
  EXPECT_GT(wait_for(20 * mb), 0s);
}

TEST_F(wait_rules, what_is_known_does_not_age_while_the_publisher_waits) {
  rule.on_delivered(other, 20 * mb, now);
  ASSERT_GT(wait_for(20 * mb), 0s);
  rule.on_resumed(now, now + 60s);
  now += 60s;
  EXPECT_TRUE(rule.is_watching(now));
  EXPECT_EQ(wait_for(10 * mb), 0s);
}

TEST_F(wait_rules, a_subscriber_that_kept_up_just_now_does_not_lose_by_itself) {
  rule.on_delivered(slow_one, backlog_pace::unlimited, now);
  EXPECT_GT(wait_for(20 * mb), 0s);
}

class paces : public testing::Test {
 protected:
  /// The subscriber takes so many bytes in each step.
  void take(std::uint64_t bytes, duration step, int steps) {
    for (int i = 0; i < steps; ++i) {
      now += step;
      taken += bytes;
      pace.on_progress(taken, now);
    }
  }
  void expect_rate(std::uint64_t wanted) {
    EXPECT_NEAR(static_cast<double>(pace.rate(taken, now)), static_cast<double>(wanted),
                static_cast<double>(wanted) / 50);
  }
  instant now = instant{} + 1h;
  std::uint64_t taken = 1000;
  backlog_pace pace;
};

TEST_F(paces, the_size_of_steps_does_not_matter) {
  pace.on_backlog(taken, taken + 8 * mb, now);
  take(400'000, 400ms, 20);  // like a kernel that opens its window late
  expect_rate(mb);
}

TEST_F(paces, slower_subscriber_is_noticed) {
  pace.on_backlog(taken, taken + 8 * mb, now);
  take(2 * mb, 100ms, 100);
  expect_rate(20 * mb);
  take(mb, 100ms, 80);
  expect_rate(10 * mb);
}

TEST_F(paces, stopped_subscriber_is_noticed) {
  pace.on_backlog(taken, taken + 8 * mb, now);
  take(2 * mb, 100ms, 100);
  now += 20s;
  EXPECT_LT(pace.rate(taken, now), 2 * mb);
}

TEST_F(paces, rate_is_known_after_a_backlog_only) {
  pace.on_backlog(taken, taken + 8 * mb, now);
  take(2 * mb, 100ms, 20);
  pace.on_caught_up(taken, now);
  take(1000, 100ms, 100);
  EXPECT_NEAR(static_cast<double>(pace.known_rate()), 20e6, 1e6);
}

TEST_F(paces, short_backlogs_give_no_rate) {
  pace.on_backlog(taken, taken + 8 * mb, now);
  EXPECT_EQ(pace.rate(taken, now), 0U);
  taken += mb;
  now += 1ms;
  pace.on_caught_up(taken, now);
  EXPECT_EQ(pace.known_rate(), 0U);
}

TEST_F(paces, offered_rate_counts_until_publishers_wait) {
  pace.on_backlog(taken, taken, now);
  now += 2s;
  pace.on_lag(taken + 40 * mb, now);
  now += 100s;
  pace.on_lag(taken + 50 * mb, now);
  EXPECT_NEAR(static_cast<double>(pace.offered()), 20e6, 1e5);
  pace.on_caught_up(taken, now);
  pace.on_backlog(taken, taken, now);
  pace.on_lag(taken + 40 * mb, now + 1ms);
  EXPECT_EQ(pace.offered(), backlog_pace::unlimited);
}

TEST(backlog_marks, publishers_wait_from_three_quarters_on_or_earlier_where_memory_is_short) {
  constexpr std::uint64_t mib = 1024 * 1024;
  EXPECT_EQ(marks_for(64 * mib, 512 * mib).lag, 48 * mib);
  EXPECT_EQ(marks_for(64 * mib, 80 * mib).lag, 10 * mib);
  EXPECT_EQ(marks_for(64 * mib, 0).lag, lag_bytes_min);
  EXPECT_EQ(marks_for(1000, 0).lag, 750U);
  EXPECT_EQ(marks_for(64 * mib, 512 * mib).backlog, 8 * mib);
}

}  // namespace
}  // namespace wirebird::broker
