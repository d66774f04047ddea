#include "control/daemon/system/remote_clients.hh"

#include <vector>

#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

constexpr remote_clients::clock::time_point first_heard{};

TEST(remote_clients, the_sum_has_the_last_number_of_each_server) {
  remote_clients numbers;
  numbers.set("one", 1, 5, first_heard);
  numbers.set("one", 1, 2, first_heard);
  numbers.set("two", 1, 3, first_heard);
  numbers.set("two", 2, 7, first_heard);
  EXPECT_EQ(numbers.sum(1), 5U);
  numbers.changed().clear();
  numbers.forget("one");
  EXPECT_EQ(numbers.sum(1), 3U);
  EXPECT_EQ(numbers.changed(), std::set<std::uint32_t>{1});
}

TEST(remote_clients, numbers_end_with_the_route_or_when_they_are_not_repeated) {
  remote_clients numbers;
  numbers.set("gone", 1, 1, first_heard + remote_clients::age_max);
  numbers.set("peer", 1, 2, first_heard + remote_clients::age_max);
  numbers.set("peer", 2, 4, first_heard);
  const std::vector<std::string> peers{"peer"};
  numbers.keep_only(peers, first_heard + remote_clients::age_max + std::chrono::seconds(1));
  EXPECT_EQ(numbers.sum(1), 2U);
  EXPECT_EQ(numbers.sum(2), 0U);
}

TEST(remote_clients, servers_and_sums_are_bounded) {
  remote_clients numbers;
  for (std::size_t i = 0; i < 2 * remote_clients::servers_max; ++i) {
    numbers.set(std::to_string(i), 1, 1, first_heard);
    numbers.set(std::to_string(i), 2, UINT32_MAX, first_heard);
  }
  EXPECT_EQ(numbers.sum(1), remote_clients::servers_max);
  EXPECT_EQ(numbers.sum(2), std::uint32_t{INT32_MAX});
}

}  // namespace
}  // namespace wirebird::control
