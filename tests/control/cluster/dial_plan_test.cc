#include "control/daemon/cluster/dial_plan.hh"

#include <chrono>
#include <utility>

#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// A plan whose attempts all fail at once, unless the test says otherwise.
class dialling : public testing::Test {
 protected:
  void configure(std::vector<host_port> routes, std::uint32_t retries = 0, duration backoff = {}) {
    cluster_settings settings;
    settings.server_id = "us";
    settings.listen = {"10.0.0.3", 6222};
    settings.routes = std::move(routes);
    settings.connect_retries = retries;
    settings.backoff_max = backoff;
    plan_.configure(settings, now_);
  }
  /// returns: when attempts are made within `length`, in whole milliseconds from the call.
  std::vector<long> fail_for(duration length) {
    std::vector<long> times;
    const instant begin = now_;
    while (plan_.next_time() < begin + length) {
      now_ = std::max(now_, plan_.next_time());
      for (const auto& each : plan_.take_due(now_).dials) {
        times.push_back(std::chrono::duration_cast<milliseconds>(now_ - begin).count());
        static_cast<void>(plan_.on_failed(each.dial, now_));
      }
    }
    now_ = begin + length;
    return times;
  }

  const host_port there_{"10.0.0.2", 6222};
  instant now_{std::chrono::hours(1)};
  dial_plan plan_{1, 100};
};

TEST_F(dialling, configured_route_is_dialled_every_second_for_ever) {
  configure({there_});
  const auto times = fail_for(seconds(100));
  ASSERT_GE(times.size(), 90U);
  ASSERT_LE(times.size(), 100U);
  for (std::size_t i = 1; i < times.size(); ++i) {
    EXPECT_GE(times[i] - times[i - 1], 1000);
    EXPECT_LE(times[i] - times[i - 1], 1101);
  }
}

TEST_F(dialling, pauses_double_up_to_the_configured_limit) {
  configure({there_}, 0, seconds(8));
  const auto times = fail_for(seconds(40));
  ASSERT_GE(times.size(), 6U);
  const long expected[] = {1000, 2000, 4000, 8000, 8000};
  for (std::size_t i = 0; i < 5; ++i) {
    EXPECT_GE(times[i + 1] - times[i], expected[i]);
    EXPECT_LE(times[i + 1] - times[i], expected[i] + 101);
  }
}

TEST_F(dialling, announced_server_is_dialled_once_and_connect_retries_times_more) {
  configure({});
  plan_.on_announced("them", there_, false, now_);
  EXPECT_EQ(fail_for(seconds(60)).size(), 1U);
  configure({}, 2);
  plan_.on_announced("them", there_, false, now_);
  EXPECT_EQ(fail_for(seconds(60)).size(), 3U);
}

TEST_F(dialling, lost_server_is_dialled_for_ten_minutes) {
  configure({});
  plan_.on_connected("them", there_);
  EXPECT_TRUE(fail_for(seconds(60)).empty());
  plan_.on_lost("them", there_, false, true, false, now_);
  const auto times = fail_for(std::chrono::hours(1));
  ASSERT_GT(times.size(), 500U);
  EXPECT_LE(times.front(), 100);
  EXPECT_GT(times.back(), 595'000);
  EXPECT_LE(times.back(), 601'500);
}

TEST_F(dialling, server_that_left_in_lame_duck_mode_is_not_dialled) {
  configure({});
  plan_.on_connected("them", there_);
  plan_.on_lost("them", there_, false, true, true, now_);
  EXPECT_TRUE(fail_for(seconds(60)).empty());
}

TEST_F(dialling, connected_server_is_not_dialled_whatever_leads_to_it) {
  configure({there_, {"10.0.0.3", 6222}});
  plan_.on_connected("them", there_);
  plan_.on_announced("them", {"10.9.9.9", 6222}, false, now_);
  const auto due = plan_.take_due(now_);
  ASSERT_EQ(due.dials.size(), 1U);
  EXPECT_EQ(due.dials[0].address.host, "10.0.0.3");
  plan_.on_identified(due.dials[0].dial, "us");
  static_cast<void>(plan_.on_failed(due.dials[0].dial, now_));
  EXPECT_TRUE(fail_for(seconds(60)).empty()) << "a route to ourselves is dialled once";
}

TEST_F(dialling, balanced_address_is_dialled_until_another_server_answers) {
  configure({there_});
  const auto answer = [this](const std::string& peer) {
    const instant before = std::exchange(now_, plan_.next_time());
    const std::uint64_t dial = plan_.take_due(now_).dials.at(0).dial;
    plan_.on_identified(dial, peer);
    if (peer == "us") {
      EXPECT_FALSE(plan_.on_failed(dial, now_)) << "no line in the log";
    }
    return now_ - before;
  };
  for (std::uint64_t i = 0; i <= dial_plan::quick_tries_after_self; ++i)
    EXPECT_LE(answer("us"), dial_plan::pause_min + dial_plan::jitter);
  EXPECT_EQ(answer("us"), dial_plan::pause_after_self);
  EXPECT_EQ(answer("them"), dial_plan::pause_after_self);
  plan_.on_connected("them", there_);
  EXPECT_TRUE(fail_for(seconds(100)).empty());
}

TEST_F(dialling, every_address_of_a_name_is_dialled_and_changes_are_followed) {
  configure({{"servers.example", 6222}});
  auto due = plan_.take_due(now_);
  ASSERT_EQ(due.lookups, (std::map<std::string, bool>{{"servers.example", true}}));
  plan_.on_resolved("servers.example", {"10.0.0.2", "10.0.0.3"}, now_);
  due = plan_.take_due(now_);
  ASSERT_EQ(due.dials.size(), 2U);
  plan_.on_identified(due.dials[0].dial, "two");
  plan_.on_connected("two", due.dials[0].address);
  static_cast<void>(plan_.on_failed(due.dials[1].dial, now_));

  now_ += seconds(2);
  due = plan_.take_due(now_);
  ASSERT_EQ(due.lookups.size(), 1U) << "an address without a connection is looked up again";
  plan_.on_resolved("servers.example", {"10.0.0.2", "10.0.0.4"}, now_);
  due = plan_.take_due(now_);
  ASSERT_EQ(due.dials.size(), 1U);
  EXPECT_EQ(due.dials[0].address.host, "10.0.0.4");
  EXPECT_EQ(due.dials[0].configured_route, 1U);
}

TEST_F(dialling, connected_servers_are_not_dialled_after_lookups) {
  plan_.on_connected("two", {"10.0.0.2", 6222});  // it has dialled us
  configure({{"servers.example", 6222}});
  static_cast<void>(plan_.take_due(now_));
  for (const std::vector<std::string>& answer :
       {std::vector<std::string>{"10.0.0.2"}, {}, {"10.0.0.2"}}) {
    plan_.on_resolved("servers.example", answer, now_);
    const auto due = plan_.take_due(now_);
    EXPECT_TRUE(due.dials.empty());
    now_ += std::chrono::minutes(1);
    EXPECT_EQ(plan_.take_due(now_).lookups.size(), 1U);
  }
}

TEST_F(dialling, failed_lookup_is_repeated) {
  configure({{"servers.example", 6222}});
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(plan_.take_due(now_).lookups.size(), 1U);
    const auto failure = plan_.on_resolved("servers.example", {}, now_);
    EXPECT_TRUE(i > 0 || failure) << "the first one is worth a line in the log";
    EXPECT_TRUE(plan_.take_due(now_).lookups.empty());
    now_ += milliseconds(1100);
  }
}

TEST_F(dialling, removed_route_is_dialled_no_more) {
  configure({there_});
  EXPECT_FALSE(fail_for(seconds(10)).empty());
  configure({});
  EXPECT_TRUE(fail_for(seconds(10)).empty());
}

TEST(host_port, urls_and_addresses_are_read) {
  EXPECT_EQ(host_port::parse("nats-route://u:p@10.0.0.1:6222/"), (host_port{"10.0.0.1", 6222}));
  EXPECT_EQ(host_port::parse("[2001:db8::1]:6222"), (host_port{"2001:db8::1", 6222}));
  EXPECT_EQ((host_port{"2001:db8::1", 6222}).text(), "[2001:db8::1]:6222");
  for (const char* const wrong : {"", "host", "host:", "host:x", "host:99999", "host:1x"})
    EXPECT_EQ(host_port::parse(wrong).port, 0) << wrong;
}

TEST_F(dialling, found_server_is_dialled_for_ever_and_no_longer_once_it_is_gone) {
  configure({});
  plan_.on_found({there_}, now_);
  EXPECT_GE(fail_for(seconds(1000)).size(), 900U);
  plan_.on_found({}, now_);
  EXPECT_TRUE(fail_for(seconds(60)).empty());
}

TEST_F(dialling, lost_server_is_dialled_until_discovery_misses_it) {
  configure({});
  plan_.on_found({there_}, now_);
  plan_.on_connected("them", there_);
  EXPECT_TRUE(plan_.take_due(now_).dials.empty()) << "it has a route";
  plan_.on_lost("them", there_, false, true, false, now_);
  EXPECT_GE(fail_for(seconds(10)).size(), 8U);
  plan_.on_found({}, now_);
  EXPECT_TRUE(fail_for(seconds(60)).empty());
}

TEST_F(dialling, found_server_stays_a_configured_one) {
  configure({there_});
  plan_.on_found({there_}, now_);
  plan_.on_found({}, now_);
  EXPECT_EQ(plan_.take_due(now_).dials.size(), 1U);
  EXPECT_TRUE(plan_.is_configured(there_));
}

TEST_F(dialling, found_server_outlives_a_configured_one) {
  configure({there_});
  plan_.on_found({there_}, now_);
  configure({});
  EXPECT_GE(fail_for(seconds(60)).size(), 50U);
}

TEST_F(dialling, addresses_of_a_found_name_are_dialled_while_it_is_found) {
  configure({});
  plan_.on_found({{"one.example", 6222}}, now_);
  ASSERT_EQ(plan_.take_due(now_).lookups.size(), 1U);
  plan_.on_resolved("one.example", {"10.0.0.2"}, now_);
  ASSERT_EQ(plan_.take_due(now_).dials.size(), 1U);
  plan_.on_found({}, now_);
  EXPECT_TRUE(fail_for(seconds(60)).empty());
}

}  // namespace
}  // namespace wirebird::control
