// The budget of what is remembered for replies, with permits as the entries.
#include "dataplane/broker/memory/heap_rules.hh"
#include "dataplane/broker/replies/reply_permits.hh"
#include "tests/broker/replies/reply_worker.hh"
#include "tests/broker/world.hh"

#include <deque>

namespace wirebird::broker {
namespace {

class reply_budget : public testing::Test {
 protected:
  static constexpr std::size_t free_bytes = 16'000'000;

  reply_budget() { first.heap_bytes_max = second.heap_bytes_max = heap_bytes() + free_bytes; }
  /// returns: a new holder of the permits for the numbers below `count`.
  reply_permits& hold(reply_worker& on, accounts::account_record& in, int count) {
    reply_permits& added = holders.emplace_back(*on.store, &in, may);
    for (int i = 0; i < count; ++i) {
      added.grant(std::to_string(i), on.now);
      if (i % 100 == 0) advance(5ms);
    }
    return added;
  }
  int count_kept(reply_permits& of, int count) const {
    int kept = 0;
    for (int i = 0; i < count; ++i) kept += of.use(std::to_string(i), first.now) ? 1 : 0;
    return kept;
  }
  void advance(duration time) {
    first.advance(time);
    second.advance(time);
  }

  auth::permissions may{{}, {}, auth::response_permission{-1, 10min}};
  accounts::account_record greedy{"GREEDY"};
  accounts::account_record modest{"MODEST"};
  reply_worker first{0};
  reply_worker second{1};
  std::deque<reply_permits> holders;
};

TEST_F(reply_budget, the_least_recently_used_entries_go_and_are_counted) {
  const std::size_t before = heap_bytes();
  reply_permits& service = hold(first, greedy, 1);
  for (int i = 1; i < 30'000; ++i) {
    service.grant(std::to_string(i), first.now);
    ASSERT_TRUE(i % 1000 != 0 || service.use("0", first.now));
  }
  EXPECT_LT(heap_bytes(), before + free_bytes / 2 / 4);
  const auto dropped = static_cast<int>(first.counts.reply_permissions_dropped.value());
  EXPECT_LT(dropped, 22'000);
  EXPECT_EQ(count_kept(service, dropped + 1), 1);
  EXPECT_EQ(count_kept(service, 30'000), 30'000 - dropped);
}

TEST_F(reply_budget, only_the_largest_holder_loses_entries_on_whichever_worker_it_is) {
  for (int i = 0; i < 10; ++i) hold(first, greedy, 100);
  hold(second, greedy, 30'000);
  hold(first, greedy, 3000);
  EXPECT_EQ(count_kept(hold(second, greedy, 1000), 1000), 1000);
  EXPECT_EQ(first.counts.reply_permissions_dropped.value(), 0U);
  EXPECT_LT(greedy.reply_bytes, free_bytes / 2 / 4);
}

TEST_F(reply_budget, a_flood_through_many_holders_costs_another_account_nothing) {
  reply_permits& earlier = hold(first, modest, 2500);
  for (int i = 0; i < 300; ++i) hold(i % 2 == 0 ? first : second, greedy, 100);
  EXPECT_EQ(count_kept(hold(first, modest, 2500), 2500), 2500);
  EXPECT_EQ(count_kept(earlier, 2500), 2500);
  EXPECT_LT(greedy.reply_bytes, free_bytes / 2 / 4);
}

TEST_F(reply_budget, entries_yield_to_other_uses_of_the_heap) {
  options rules;
  rules.heap_bytes_max = first.heap_bytes_max;
  hold(first, greedy, 20'000);
  EXPECT_TRUE(heap_rules(rules).may_take(0, free_bytes - 200'000));
  const std::string subscriptions(free_bytes, 'x');
  advance(200ms);
  EXPECT_LT(greedy.reply_bytes, 200'000U) << subscriptions.back();
  EXPECT_EQ(count_kept(hold(first, modest, 100), 100), 100) << "a few requests still work";
}

TEST_F(reply_budget, memory_returns_in_short_steps_when_a_holder_or_the_time_ends) {
  hold(first, greedy, 4000);
  hold(first, modest, 4000);
  holders.pop_front();
  first.timers.advance(first.now);
  EXPECT_GT(greedy.reply_bytes, 400'000U);
  advance(1ms);
  EXPECT_LT(greedy.reply_bytes, 5000U);
  advance(11min);
  EXPECT_LT(modest.reply_bytes, 5000U);
  advance(1s);
  EXPECT_EQ(first.timers.armed(), 0U);
  EXPECT_EQ(first.counts.reply_permissions_dropped.value(), 0U);
}

TEST_F(reply_budget, subjects_that_the_allow_list_has_too_do_not_pile_up) {
  may.publish.allow = {{"*", ""}};
  EXPECT_TRUE(hold(first, greedy, 20'000).use("19000", first.now));
  EXPECT_LT(greedy.reply_bytes, 400'000U);
  EXPECT_EQ(first.counts.reply_permissions_dropped.value(), 0U);
}

}  // namespace
}  // namespace wirebird::broker
