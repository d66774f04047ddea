// The order of hash computations, their times, and the delay of refusals.
#include "control/server/login/login_turns.hh"

#include "control/server/login/bcrypt_times.hh"
#include "control/server/login/refusal_pace.hh"

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

using namespace std::chrono_literals;

constexpr instant first_login = instant(1h);

class turns : public testing::Test {
 protected:
  hashed_login login(std::uint64_t client, std::uint32_t from, const std::string& name) {
    auto asked = std::make_unique<auth::login_question>();
    asked->client = client;
    asked->from = ip_address::from_v4(from);
    asked->said.user = name;
    asked->expires = first_login + std::chrono::milliseconds(client);
    return {std::move(asked), nullptr};
  }
  /// Clients in the order of their turns; each is finished before the next.
  static std::vector<std::uint64_t> order(login_turns& of) {
    std::vector<std::uint64_t> clients;
    while (const auto next = of.next()) {
      clients.push_back(next->question->client);
      of.finish(*next);
    }
    return clients;
  }
};

TEST_F(turns, addresses_take_turns_and_so_do_names_of_one_address) {
  login_turns line(100, 2);
  for (std::uint64_t i = 1; i <= 4; ++i) EXPECT_FALSE(line.add(login(i, 1, "a")));
  EXPECT_FALSE(line.add(login(5, 1, "b")));
  EXPECT_FALSE(line.add(login(6, 2, "a")));
  EXPECT_FALSE(line.add(login(7, 3, "a")));
  EXPECT_EQ(order(line), (std::vector<std::uint64_t>{4, 6, 7, 5, 3, 2, 1}));
  EXPECT_EQ(line.size(), 0U);
}

TEST_F(turns, the_newest_of_a_name_comes_first_also_when_an_older_one_asks_again) {
  login_turns line(100, 2);
  for (const std::uint64_t client : {3U, 9U, 1U, 5U}) EXPECT_FALSE(line.add(login(client, 1, "a")));
  EXPECT_EQ(order(line), (std::vector<std::uint64_t>{9, 5, 3, 1}));
}

TEST_F(turns, one_name_never_has_all_threads) {
  login_turns line(100, 3);
  for (std::uint64_t i = 1; i <= 5; ++i) EXPECT_FALSE(line.add(login(i, 1, "a")));
  const auto first = line.next();
  ASSERT_TRUE(first && line.next());
  EXPECT_FALSE(line.next());
  EXPECT_FALSE(line.add(login(6, 1, "b")));
  EXPECT_EQ(line.next()->question->client, 6U);
  line.finish(*first);
  EXPECT_TRUE(line.next());
}

TEST_F(turns, a_full_line_drops_the_oldest_of_the_address_with_the_most) {
  login_turns line(4, 2);
  for (std::uint64_t i = 10; i < 14; ++i) EXPECT_FALSE(line.add(login(i, 1, "a")));
  EXPECT_EQ(line.add(login(1, 2, "a"))->question->client, 10U);
  EXPECT_EQ(line.add(login(2, 1, "a"))->question->client, 2U) << "it is the oldest itself";
  EXPECT_EQ(line.size(), 4U);
}

TEST_F(turns, many_names_share_a_few_turns) {
  login_turns line(1000, 2);
  for (std::uint64_t i = 0; i < 500; ++i)
    EXPECT_FALSE(line.add(login(i, 1, "name" + std::to_string(i))));
  EXPECT_FALSE(line.add(login(1000, 1, "honest")));
  const std::vector<std::uint64_t> all = order(line);
  EXPECT_LE(std::ranges::find(all, 1000U) - all.begin(), 16);
}

TEST_F(turns, an_ipv6_network_is_one_source) {
  const auto source = [](const char* text) { return login_turns::source_of(*parse_ip(text)); };
  EXPECT_EQ(source("2001:db8::1"), source("2001:db8::2:3:4:5"));
  EXPECT_NE(source("2001:db8::1"), source("2001:db8:0:1::1"));
  EXPECT_NE(source("10.0.0.1"), source("10.0.0.2"));
}

TEST(bcrypt_times, each_cost_has_a_time_of_its_own_that_ages_and_is_capped) {
  bcrypt_times times;
  EXPECT_EQ(times.needed(10, 2s, first_login), 0s) << "unknown: one has to be computed";
  times.on_computed(10, 40ms, first_login);
  times.on_computed(14, 1600ms, first_login);
  EXPECT_EQ(times.needed(10, 2s, first_login), 50ms);
  EXPECT_EQ(times.needed(11, 2s, first_login), 0s);
  EXPECT_EQ(times.needed(14, 4s, first_login), 2s);
  EXPECT_EQ(times.needed(14, 2s, first_login), 1s) << "an early question is computed";
  EXPECT_EQ(times.needed(14, 2s, first_login + bcrypt_times::lifetime), 0s);
  times.forget();
  EXPECT_EQ(times.needed(10, 2s, first_login), 0s);
}

TEST(bcrypt_times, what_no_processor_does_in_time_is_never_begun) {
  const bcrypt_times times;
  EXPECT_GT(times.needed(20, 2s, first_login), 1h);
  EXPECT_EQ(times.needed(20, 60s, first_login), 0s);
  EXPECT_EQ(times.needed(15, 2s, first_login), 0s);
  EXPECT_EQ(times.needed(99, 2s, first_login), 0s) << "no hash";
}

const ip_address someone = ip_address::from_v4(1);

TEST(refusal_pace, some_failures_are_free_and_many_are_told_later_and_later) {
  refusal_pace pace;
  for (int i = 0; i < 10; ++i) EXPECT_EQ(pace.on_refused(someone, 50ms, first_login), 0s);
  EXPECT_EQ(pace.on_refused(someone, 50ms, first_login), 200ms);
  EXPECT_EQ(pace.on_refused(someone, 50ms, first_login), 400ms);
  EXPECT_EQ(pace.on_refused(ip_address::from_v4(2), 50ms, first_login), 0s);
  for (int i = 0; i < 1000; ++i)
    EXPECT_LE(pace.on_refused(someone, 50ms, first_login), refusal_pace::delay_max);
  EXPECT_EQ(pace.on_refused(someone, 50ms, first_login + 1min), 0s) << "time pays";
}

TEST(refusal_pace, a_success_from_the_same_address_counts) {
  refusal_pace pace;
  for (int i = 0; i < 100; ++i) static_cast<void>(pace.on_refused(someone, 50ms, first_login));
  for (int i = 0; i < 4; ++i) pace.on_accepted(someone, first_login);
  EXPECT_EQ(pace.on_refused(someone, 50ms, first_login), 0s);
  pace.on_accepted(ip_address::from_v4(2), first_login);
  EXPECT_EQ(pace.size(), 1U) << "addresses without refusals take no place";
}

TEST(refusal_pace, remembers_a_bounded_number_and_forgets_the_smallest_debt) {
  refusal_pace pace;
  for (int i = 0; i < 100; ++i) static_cast<void>(pace.on_refused(someone, 50ms, first_login));
  for (std::uint32_t i = 2; i < 5000; ++i)
    static_cast<void>(pace.on_refused(ip_address::from_v4(i), 1ms, first_login));
  EXPECT_EQ(pace.size(), refusal_pace::addresses_max);
  EXPECT_EQ(pace.on_refused(someone, 50ms, first_login), refusal_pace::delay_max);
}

}  // namespace
}  // namespace wirebird::agent
