#include "dataplane/crossing/interest_table.hh"

#include <algorithm>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::crossing {
namespace {

interest_key numbered_key(std::uint64_t number) {
  return {number * 0x9e3779b97f4a7c15, number, "subject"};
}

TEST(interest_table, keeps_keys_with_equal_hashes_apart) {
  interest_table table(1);
  for (std::uint64_t i = 0; i < 100; ++i)
    ASSERT_EQ(table.set({7, i % 2, std::to_string(i / 2)}, {.number = i}, true), 1);
  for (std::uint64_t i = 0; i < 100; ++i) {
    const std::string text = std::to_string(i / 2);
    const interest_key key{7, i % 2, text};
    EXPECT_EQ(table.set(key, {.number = i, .filtered = true}, true), 0);
    EXPECT_EQ(table.set(key, {.number = i + 1}, false), 0);
    ASSERT_EQ(table.find(0, key).size(), 1U);
    EXPECT_TRUE(table.find(0, key).front().filtered);
    EXPECT_EQ(table.set(key, {.number = i}, false), -1);
    EXPECT_TRUE(table.find(0, key).empty());
  }
}

TEST(interest_table, a_walk_meets_each_entry_once_while_the_table_grows) {
  interest_table table(1);
  std::uint64_t added = 0;
  while (added < 100) table.set(numbered_key(added++), {}, true);
  std::map<std::uint64_t, int> met;
  std::vector<interest_table::entry> bucket;
  std::uint64_t cursor = 0;
  do {
    cursor = table.list(0, cursor, bucket);
    for (const interest_table::entry& each : bucket) ++met[each.key.context];
    for (int i = 0; i < 20 && added < 4000; ++i) table.set(numbered_key(added++), {}, true);
  } while (cursor != 0);
  for (std::uint64_t i = 0; i < 100; ++i) EXPECT_EQ(met[i], 1) << i;
}

TEST(interest_table, a_result_outlives_the_changes_of_other_workers) {
  interest_table table(2);
  table.set(numbered_key(1), {.number = 1'000'000}, true);
  const auto held = table.find(1, numbered_key(1));
  table.set(numbered_key(1), {.number = 1'000'000}, false);
  for (std::uint64_t i = 0; i < 1000; ++i)
    table.set(numbered_key(1), {.number = i / 2}, i % 2 == 0);
  EXPECT_EQ(held.front().number, 1'000'000U);
}

TEST(interest_table, loses_no_change_when_threads_write_the_same_keys) {
  constexpr std::uint8_t workers = 4;
  constexpr std::uint64_t keys = 300;
  interest_table table(workers);
  const auto churn = [&](std::uint8_t worker) {
    for (std::uint64_t i = 0; i < 21 * keys; ++i) {
      const interest_key key = numbered_key(i % keys);
      table.free_returned(worker);
      const bool is_wanted = i / keys % 2 == 0;
      ASSERT_EQ(table.set(key, {.worker = worker}, is_wanted), is_wanted ? 1 : -1);
      ASSERT_EQ(std::ranges::count(table.find(worker, key), worker, &interest_holder::worker),
                is_wanted ? 1 : 0);
    }
  };
  std::vector<std::thread> threads;
  threads.reserve(workers);
  for (std::uint8_t worker = 0; worker < workers; ++worker) threads.emplace_back(churn, worker);
  for (std::thread& each : threads) each.join();
  for (std::uint64_t i = 0; i < keys; ++i)
    EXPECT_EQ(table.find(0, numbered_key(i)).size(), workers);
}

}  // namespace
}  // namespace wirebird::crossing
