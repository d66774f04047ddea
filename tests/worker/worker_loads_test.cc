#include "dataplane/base/worker_loads.hh"

#include "dataplane/broker/counters.hh"
#include "dataplane/worker/load_reporter.hh"

#include <set>
#include <thread>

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
    if (auto warning = reporter.report({counts, worked, 1}, now)) warnings.push_back(*warning);
  }
  /// Each interval brings 1000 messages, and routes carry this part of them.
  void carry_for(duration length, std::uint64_t route_percent, int percent) {
    for (const instant end = now + length; now < end;) {
      counts.route_in_msgs.add(10 * route_percent);
      carry(1000, percent);
    }
  }

  instant now{1h};
  duration worked{};
  worker_loads loads{2};
  worker::load_reporter reporter;
  broker::counters counts;
  std::vector<std::string> warnings;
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

TEST_F(two_loads, routes_that_saturate_a_worker_are_reported_once_a_minute) {
  carry_for(10s, 100, 80);
  carry_for(10s, 20, 100);
  carry_for(1s, 100, 100);
  carry_for(1s, 100, 50);
  EXPECT_EQ(reporter.counts().route_saturations.value(), 0U);
  carry_for(21s, 80, 95);
  EXPECT_EQ(reporter.counts().route_saturations.value(), 10U);
  ASSERT_EQ(warnings.size(), 1U);
  for (const char* const part : {"worker 0", "95 % busy", "carry 80 %", "connections_per_peer"})
    EXPECT_NE(warnings[0].find(part), std::string::npos) << warnings[0];
  carry_for(1min, 80, 95);
  EXPECT_EQ(warnings.size(), 2U);
}

TEST_F(two_loads, routes_are_not_blamed_when_all_workers_are_saturated) {
  loads.publish(1, {true, 100, 1}, now + 1h);
  carry_for(10s, 100, 100);
  EXPECT_TRUE(warnings.empty());
}

TEST_F(two_loads, only_the_traffic_of_its_link_keeps_one_of_two_workers) {
  reporter.report_links({.trunks = 1});
  carry_for(1s, 0, 10);
  EXPECT_FALSE(loads.is_kept_for_links(0, {.count = 2}, now));
  carry_for(1s, 100, 10);
  EXPECT_TRUE(loads.is_kept_for_links(0, {.count = 2}, now));
  loads.publish(1, {false, 0, 1000}, now);
  EXPECT_FALSE(loads.is_kept_for_links(0, {.count = 2}, now)) << "a crowd uses both";
}

class eight_loads : public ::testing::Test {
 protected:
  static constexpr worker_loads::candidates all{.count = 8};
  using workers = std::set<unsigned>;

  /// Accepts a link, or takes a turn as for a client.
  unsigned open(connection_role role) {
    const std::optional<unsigned> placed = loads.place_accepted_link(role, 0, all, now);
    const unsigned worker = placed ? *placed : turns++ % all.count;
    ++(role == connection_role::leaf ? links[worker].leaves : links[worker].trunks);
    loads.publish_links(worker, links[worker]);
    return worker;
  }
  void make_links_busy(unsigned worker) { loads.publish(worker, {true, 50, 0, true}, now); }
  [[nodiscard]] workers kept() const {
    workers found;
    for (unsigned worker = 0; worker < all.count; ++worker)
      if (loads.is_kept_for_links(worker, all, now)) found.insert(worker);
    return found;
  }

  instant now{1h};
  worker_loads loads{8};
  std::array<worker_loads::link_counts, 8> links{};
  unsigned turns = 0;
};

TEST_F(eight_loads, links_of_all_kinds_get_a_worker_each_and_that_of_the_engine_last) {
  using enum connection_role;
  workers used;
  for (const connection_role role : {route, leaf, gateway, gateway, leaf, route, leaf})
    used.insert(open(role));
  EXPECT_EQ(used, (workers{1, 2, 3, 4, 5, 6, 7}));
  EXPECT_EQ(open(route), 0U);
  EXPECT_EQ(kept(), workers{});
}

TEST_F(eight_loads, links_that_threads_place_at_the_same_time_get_different_workers) {
  std::array<workers, 2> used;
  const auto place = [&](workers& own) {
    for (int i = 0; i < 4; ++i) own.insert(*loads.place_link(connection_role::route, 0, all, now));
  };
  std::thread other(place, std::ref(used[1]));
  place(used[0]);
  other.join();
  used[0].merge(used[1]);
  EXPECT_EQ(used[0].size(), 8U);
}

TEST_F(eight_loads, a_link_that_never_opens_frees_its_worker) {
  const auto place = [&] { return *loads.place_link(connection_role::route, 0, all, now); };
  const unsigned first = place();
  EXPECT_EQ(kept(), workers{});
  loads.withdraw_link(connection_role::route, first);
  EXPECT_EQ(place(), first);
  EXPECT_NE(place(), first);
  now += worker_loads::link_opening_time + 1s;
  EXPECT_EQ(place(), first);
}

TEST_F(eight_loads, idle_links_keep_a_quarter_of_the_workers_and_busy_ones_half) {
  const workers first_two{open(connection_role::route), open(connection_role::route)};
  EXPECT_EQ(kept(), first_two);
  for (int i = 0; i < 4; ++i) open(connection_role::route);
  EXPECT_EQ(kept(), workers{});
  for (const unsigned worker : {1U, 2U, 3U, 4U}) make_links_busy(worker);
  EXPECT_EQ(kept(), (workers{1, 2, 3, 4}));
  make_links_busy(5);
  EXPECT_EQ(kept(), workers{});
}

TEST_F(eight_loads, thousands_of_idle_leaf_connections_keep_no_worker_and_hide_no_route) {
  for (int i = 0; i < 4000; ++i) open(connection_role::leaf);
  for (const worker_loads::link_counts& each : links) EXPECT_EQ(each.leaves, 500U);
  EXPECT_EQ(kept(), workers{});
  make_links_busy(1);
  EXPECT_EQ(kept(), workers{1});
  const unsigned route = open(connection_role::route);
  EXPECT_NE(route, 1U);
  EXPECT_EQ(kept(), (workers{1, route}));
}

TEST_F(eight_loads, a_new_link_prefers_idle_links_to_a_busy_one) {
  for (int i = 0; i < 8; ++i) open(connection_role::route);
  for (unsigned worker = 1; worker < 8; ++worker) make_links_busy(worker);
  EXPECT_EQ(open(connection_role::leaf), 0U);
  EXPECT_EQ(open(connection_role::gateway), 0U);
}

TEST_F(eight_loads, a_kept_worker_gets_clients_when_all_others_are_much_busier) {
  const unsigned linked = open(connection_role::route);
  loads.publish(0, {true, 60, 1}, now);
  EXPECT_NE(loads.choose(0, all, now), linked);
  for (unsigned worker = 2; worker < 8; ++worker) loads.publish(worker, {true, 60, 1}, now);
  EXPECT_EQ(loads.choose(0, all, now), linked);
}

TEST_F(eight_loads, expected_data_connections_reach_their_workers_in_order) {
  for (const unsigned worker : {5U, 2U, 6U}) {
    loads.publish_links(worker, links[worker] = {.trunks = 3});
    loads.expect_data_connection({.count = 8, .excluded = ~(std::uint64_t{1} << worker)}, now);
    now += 1ms;
  }
  EXPECT_NE(open(connection_role::gateway), 5U);
  EXPECT_EQ(open(connection_role::route), 5U);
  EXPECT_EQ(open(connection_role::route), 2U);
  now += worker_loads::link_opening_time;
  EXPECT_NE(open(connection_role::route), 6U) << "that peer has not come back";
}

}  // namespace
}  // namespace wirebird
