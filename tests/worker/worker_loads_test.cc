#include "dataplane/base/worker_loads.hh"

#include "dataplane/worker/load_reporter.hh"

#include <gtest/gtest.h>

namespace wirebird {
namespace {

using namespace std::chrono_literals;

class two_loads : public ::testing::Test {
 protected:
  two_loads() { reporter.report_to(loads, 0); }

  bool diverts(unsigned percent_min = 0) { return loads.choose(0, {0, 2, percent_min}, now) == 1; }
  /// Worker 0 works for this part of an interval.
  void carry(std::uint64_t messages, int percent = 80) {
    worked += worker::load_reporter::interval * percent / 100;
    counts.in_msgs.add(messages);
    now += worker::load_reporter::interval;
    ASSERT_TRUE(reporter.is_due(now));
    reporter.report(counts, worked, 1, now);
  }

  instant now{1h};
  duration worked{};
  worker_loads loads{2};
  worker::load_reporter reporter;
  broker::counters counts;
};

TEST_F(two_loads, only_sustained_traffic_makes_a_worker_busy) {
  for (const unsigned messages : {10U, 10U, 10U, 1'000'000U, 10U, 10U, 500U}) {
    carry(messages);
    EXPECT_FALSE(diverts());
  }
  carry(500);
  EXPECT_TRUE(diverts());
  now += worker_loads::report_lifetime;
  EXPECT_FALSE(diverts());
  carry(0);
  EXPECT_FALSE(diverts());
}

TEST_F(two_loads, lasting_saturation_makes_a_worker_busy_without_messages) {
  for (const int percent : {0, 100, 100, 100, 0, 0, 95, 95, 95, 95, 95}) {
    carry(0, percent);
    EXPECT_FALSE(diverts());
  }
  carry(0, 95);
  EXPECT_TRUE(diverts());
}

TEST_F(two_loads, a_small_difference_diverts_nothing) {
  loads.publish(0, {true, 100, 1}, now);
  loads.publish(1, {true, 80, 1}, now);
  EXPECT_FALSE(diverts());
  loads.publish(1, {true, 50, 1}, now);
  EXPECT_TRUE(diverts());
  now += 1s;
  loads.publish(0, {true, 5, 1}, now);
  EXPECT_FALSE(diverts(25));
  EXPECT_TRUE(diverts());
}

TEST_F(two_loads, a_crowd_does_not_land_on_the_idle_worker) {
  loads.publish(0, {true, 100, 100}, now);
  unsigned diverted = 0;
  for (int i = 0; i < 1000; ++i) diverted += diverts() ? 1U : 0U;
  EXPECT_EQ(diverted, 6U);
  now += worker_loads::settling_time;
  EXPECT_TRUE(diverts());
  loads.publish(1, {false, 0, 300}, now);
  EXPECT_FALSE(diverts());
}

}  // namespace
}  // namespace wirebird
