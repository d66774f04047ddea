#include "control/server/placement/budget.hh"

#include "dataplane/broker/memory/memory_shares.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::uint64_t mebi = 1024 * 1024;
constexpr std::size_t many_files = 1'000'000;

broker::options defaults() {
  broker::options rules;
  rules.limits.max_payload = mebi;
  return rules;
}

TEST(memory_budgets, all_shares_together_stay_below_the_whole) {
  for (const std::uint64_t total : {200 * mebi, 512 * mebi, 4096 * mebi, 1'000'000 * mebi})
    for (const std::size_t workers : {1U, 2U, 8U}) {
      const memory_budget shares = share_memory(total, workers);
      const std::uint64_t sum =
          shares.arena * workers + shares.heap + shares.kernel + shares.tables;
      if (total >= shares.least) {
        EXPECT_LE(sum, total) << total << " " << workers;
      }
      EXPECT_GE(shares.arena, 8 * mebi);
      EXPECT_GE(shares.heap, 8 * mebi);
    }
}

TEST(memory_budgets, output_that_may_wait_fits_the_arena_and_holds_a_message) {
  for (const std::uint64_t total : {64 * mebi, 224 * mebi, 1024 * mebi, 64 * 1024 * mebi}) {
    const memory_budget shares = share_memory(total, 1);
    const std::uint64_t pending = shares.pending_max();
    EXPECT_GE(pending, 2 * mebi) << total;
    EXPECT_LE(pending, broker::shares_of(shares.arena).output - mebi) << total;
  }
}

TEST(budgets, a_large_machine_lowers_nothing) {
  broker::options rules = defaults();
  const budget there = budget_of({}, 1, many_files, {32 * 1024 * mebi, "free memory"});
  EXPECT_THAT(fit(there, rules), IsEmpty());
  EXPECT_EQ(rules.max_connections, defaults().max_connections);
  EXPECT_EQ(rules.max_pending, defaults().max_pending);
}

TEST(budgets, a_small_container_lowers_what_it_cannot_hold_and_says_so) {
  broker::options rules = defaults();
  const budget there = budget_of({}, 1, many_files, {256 * mebi, "memory.max of the cgroup /"});
  EXPECT_THAT(fit(there, rules),
              ElementsAre(HasSubstr("max_connections is "), HasSubstr("max_pending is ")));
  EXPECT_LT(rules.max_pending, 32 * mebi);
  EXPECT_LT(rules.max_connections, 10'000U);
  EXPECT_GT(rules.max_connections, 1000U);
  EXPECT_LT(rules.heap_bytes_max, 200 * mebi);
  EXPECT_THAT(text_of(there), HasSubstr("224 MiB to use, of 256 MiB free (memory.max of the"));
}

TEST(budgets, memory_limit_counts_instead_of_what_is_free) {
  config::options asked;
  asked.memory_limit = 300 * mebi;
  const budget there = budget_of(asked, 1, many_files, {32 * 1024 * mebi, "free memory"});
  EXPECT_EQ(there.memory.total, 300 * mebi);
  EXPECT_THAT(text_of(there), HasSubstr("300 MiB to use, as memory_limit says"));
}

/// returns: the limit that applies, and the size of an arena.
std::pair<std::uint64_t, std::size_t> fitted(std::uint64_t set_pending, std::uint64_t limit,
                                             std::size_t workers) {
  config::options asked;
  asked.memory_limit = limit;
  if (set_pending != 0) asked.limits.max_pending = set_pending;
  broker::options rules = defaults();
  rules.max_pending = asked.limits.max_pending;
  const budget there = budget_of(asked, workers, many_files, {});
  const memory_budget& shares = there.memory;
  EXPECT_LE(shares.arena * workers + shares.heap + shares.kernel + shares.tables, limit);
  const bool has_warning = std::ranges::any_of(
      fit(there, rules), [](const std::string& note) { return note.starts_with("max_pending"); });
  EXPECT_EQ(has_warning, rules.max_pending != asked.limits.max_pending);
  EXPECT_LT(rules.max_pending, broker::shares_of(shares.arena).output);
  return {rules.max_pending, shares.arena};
}

TEST(budgets, only_a_larger_max_pending_enlarges_the_arenas) {
  constexpr std::uint64_t plenty = 1024 * 1024 * mebi;
  EXPECT_EQ(fitted(0, plenty, 4), std::pair(64 * mebi, 1024 * mebi));
  EXPECT_EQ(fitted(8 * mebi, plenty, 4), std::pair(8 * mebi, 1024 * mebi));
  EXPECT_EQ(fitted(256 * mebi, plenty, 4), std::pair(256 * mebi, 4096 * mebi));
  EXPECT_EQ(fitted(6000 * mebi, plenty, 4), std::pair(6000 * mebi, 96'000 * mebi));
}

TEST(budgets, a_max_pending_that_is_set_applies_as_far_as_the_memory_allows) {
  EXPECT_EQ(fitted(64 * mebi, 1024 * mebi, 2).first, 64 * mebi);
  EXPECT_EQ(fitted(1024 * mebi, 19 * 1024 * mebi, 3).first, 1024 * mebi);
  for (const std::uint64_t limit : {128 * mebi, 1024 * mebi, 19 * 1024 * mebi})
    EXPECT_GT(fitted(INT64_MAX, limit, 1).first, limit / 12) << limit;
}

TEST(budgets, the_default_max_pending_is_capped_like_one_that_is_set) {
  for (const std::size_t workers : {1U, 2U, 3U, 4U}) {
    for (const std::uint64_t pod : {256 * mebi, 512 * mebi, 1024 * mebi, 2048 * mebi})
      EXPECT_EQ(fitted(0, usable_of(pod), workers), fitted(64 * mebi, usable_of(pod), workers));
    EXPECT_GT(fitted(0, usable_of(1024 * mebi), workers).first, 33 * mebi)
        << "the storage engine's window and one message";
  }
}

TEST(budgets, too_little_memory_for_the_window_of_jetstream_causes_a_warning) {
  EXPECT_FALSE(jetstream_window_warning(budget_of({}, 2, many_files, {512 * mebi, ""})));
  EXPECT_THAT(jetstream_window_warning(budget_of({}, 3, many_files, {512 * mebi, ""})),
              testing::Optional(HasSubstr("fewer workers")));
}

TEST(budgets, too_little_memory_is_said) {
  broker::options rules = defaults();
  EXPECT_THAT(fit(budget_of({}, 16, many_files, {256 * mebi, ""}), rules),
              Contains(HasSubstr("too little memory: 16 worker(s) need ")));
}

TEST(budgets, another_configuration_gets_no_more_of_the_heap) {
  const budget there = budget_of({}, 1, many_files, {256 * mebi, ""});
  broker::options first = defaults();
  fit(there, first);
  const std::string clients(10 * mebi, 'x');
  broker::options next = defaults();
  fit(there, next);
  EXPECT_EQ(first.heap_bytes_max, next.heap_bytes_max);
}

TEST(budgets, clients_leave_open_files_for_pages_and_for_the_log) {
  for (const std::size_t most : {128U, 300U, 1024U, 20'000U, 1'000'000U}) {
    const file_budget shares = share_files(most, 1, 1);
    EXPECT_GE(shares.clients, most / 4) << most;
    EXPECT_LT(shares.clients, shares.numbers_max[0]) << most;
    EXPECT_GE(shares.numbers_max[1] - shares.numbers_max[0], static_cast<int>(2 * shares.pages))
        << most;
    EXPECT_GE(static_cast<int>(most) - shares.numbers_max[1], 16) << most;
    EXPECT_GE(shares.pages, 4U) << most;
  }
}

TEST(budgets, fewer_open_files_than_connections_are_told) {
  broker::options rules = defaults();
  rules.max_connections = std::numeric_limits<std::uint32_t>::max();
  const budget there = budget_of({}, 1, 300, {32 * 1024 * mebi, ""});
  EXPECT_THAT(fit(there, rules),
              ElementsAre(HasSubstr("not without a limit: 300 files may be open")));
  EXPECT_EQ(rules.max_connections, there.files.clients);

  rules.max_connections = 100;
  EXPECT_THAT(fit(there, rules), IsEmpty()) << "they fit";
}

TEST(budgets, tables_hold_more_than_max_connections) {
  config::options asked;
  for (const char* nic : {"", "tap:x"}) {
    asked.nic = nic;
    const budget there = budget_of(asked, 1, many_files, {32 * 1024 * mebi, ""});
    EXPECT_GT(limits_of_sockets(there, 1000).connections_max, 65'536U) << "a reload may raise it";
    EXPECT_LT(limits_of_sockets(there, 1000).connections_max, 100'000U);
    EXPECT_GT(limits_of_sockets(there, 200'000).connections_max, 200'000U);
  }
}

TEST(budgets, clients_of_a_port_of_our_own_take_no_open_files) {
  config::options asked;
  asked.nic = "tap:x";
  broker::options rules = defaults();
  EXPECT_THAT(fit(budget_of(asked, 1, 300, {32 * 1024 * mebi, ""}), rules), IsEmpty());
}

}  // namespace
}  // namespace wirebird::agent
