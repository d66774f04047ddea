// Quiet clients beside a link or a receive ring that others fill. perf/run line_rate has longer
// runs.
#include "tests/simulator/network/cost_factors.hh"
#include "tests/simulator/scenarios/distant_load.hh"
#include "tests/simulator/scenarios/link_load.hh"

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

using enum link_load::traffic;

struct bounds {
  duration p99;
  double gigabits;
};

void expect_within(link_load load, const bounds& wanted) {
  load.length = 20ms;
  const link_figures seen = measure(load);
  const cost_factors costs(1);
  EXPECT_LE(seen.p99 / 1us, costs.bound(wanted.p99) / 1us);
  EXPECT_GE(seen.delivered_gigabits, wanted.gigabits / costs.slowdown());
  EXPECT_EQ(seen.ring_drops, 0U);
}

link_load fan_out_of(const node_options& server) {
  return {.kind = fan_out, .publishers = 1, .server = server};
}

TEST(full_link, delays_quiet_clients_without_the_limits) {
  EXPECT_GT(measure(fan_out_of({.limits_rings = false})).median, 2ms);
}

TEST(full_link, carries_ticks) {
  expect_within({}, {200us, 9});
}

TEST(full_link, is_shared_by_workers_with_and_without_queues) {
  for (const unsigned queues : {4U, 1U})
    expect_within(fan_out_of({.workers = 4, .queues = queues}), {200us, 9});
}

TEST(full_link, is_shared_with_workers_that_have_no_quiet_client) {
  link_load load = fan_out_of({.workers = 4});
  load.quiet_clients = 1;
  load.warm_up = 270ms;  // a login counts as a quiet client for 250 ms
  expect_within(load, {200us, 9});
}

TEST(full_link, lets_replies_of_several_segments_overtake) {
  link_load load = fan_out_of({});
  load.quiet_bytes = 4000;
  expect_within(load, {200us, 9});
}

TEST(full_link, needs_no_completions) {
  expect_within(fan_out_of({.wire = {.unreported_packets = SIZE_MAX}}), {200us, 9});
}

TEST(full_link, is_limited_by_completions_if_its_speed_is_wrong_or_unknown) {
  expect_within(fan_out_of({.wire = {.reported_percent = 200}}), {2ms, 9});
  expect_within(fan_out_of({.wire = {.reported_percent = 0, .unreported_packets = 0}}), {500us, 9});
}

TEST(full_link, keeps_the_windows_of_many_publishers_out_of_the_switch) {
  for (const unsigned workers : {4U, 16U})
    expect_within({.publishers = 128, .server = {.workers = workers}}, {200us, 8.5});
}

TEST(receive_ring, holds_the_windows_of_many_publishers) {
  expect_within({.publishers = 128, .gigabits = 25}, {150us, 10});
  expect_within({.publishers = 128, .gigabits = 25, .server = {.workers = 4}}, {200us, 21});
}

TEST(receive_ring, holds_simultaneous_bursts) {
  expect_within({.publishers = 32, .gigabits = 100, .interval = 20ms, .burst_writes = 8},
                {150us, 7});
}

// The host of a virtio device may offer only 256 frames (tests/nics/clouds_test.py).
TEST(receive_ring, of_virtio_holds_the_windows_of_its_publishers) {
  for (const std::size_t publishers : {1U, 8U}) {
    link_load load{.publishers = publishers,
                   .gigabits = 100,
                   .server = {.wire = {.receive_ring = 256}},
                   .quiet_clients = 1,
                   .warm_up = 5ms,
                   .length = 10ms};
    EXPECT_EQ(measure(load).ring_drops, 0U) << publishers;
    load.server.limits_rings = false;
    EXPECT_GT(measure(load).ring_drops, 0U) << "the load must be able to overflow the ring";
  }
}

TEST(receive_ring, does_not_limit_a_distant_publisher) {
  expect_within({.publishers = 1, .gigabits = 25, .publisher_delay = 500us}, {250us, 10});
}

/// The worker reads 1,190 MB/s. perf/run distance has more round trips.
class distant_publisher : public ::testing::Test {
  void SetUp() override {
    if (!cost_factors(1).are_fitted()) GTEST_SKIP() << "the rates hold for the fitted costs";
  }
};

TEST_F(distant_publisher, gets_what_a_local_publisher_leaves_of_the_worker) {
  for (const distant_load& load : {distant_load{.round_trip = 200us, .has_quiet_client = true},
                                   distant_load{.added_round_trip = 1200us}})
    EXPECT_GT(measure(load).distant_rate, 800e6) << load.round_trip / 1us;
}

// The credit beside a quiet client is 121 KiB. The rest of the window follows the publisher's rate,
// so the shorter path needs a faster worker and link.
TEST_F(distant_publisher, gets_a_large_window_beside_a_quiet_client) {
  for (const distant_load& load :
       {distant_load{.round_trip = 200us, .gigabits = 100, .has_quiet_client = true, .slowdown = 1},
        distant_load{.round_trip = 600us, .has_quiet_client = true}})
    EXPECT_GE(measure_window(load) / 1024, 1024U) << load.round_trip / 1us << " us";
}

TEST_F(distant_publisher, shares_a_saturated_worker_with_local_publishers) {
  const distant_figures seen =
      measure(distant_load{.round_trip = 2ms, .local_publishers = 8, .local_bytes_per_second = 0});
  EXPECT_GT(seen.distant_rate, 105e6);
  EXPECT_GT(seen.local_rate, 105e6);
  EXPECT_EQ(seen.ring_drops, 0U);
}

TEST_F(distant_publisher, does_not_displace_local_publishers_from_a_full_link) {
  const distant_figures seen =
      measure(distant_load{.local_publishers = 8, .local_bytes_per_second = 0, .gigabits = 5});
  EXPECT_GT(seen.distant_rate, 50e6);
  EXPECT_GT(seen.local_rate, 45e6);
}

}  // namespace

}  // namespace wirebird::simulator
