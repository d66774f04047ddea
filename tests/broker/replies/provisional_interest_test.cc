#include "dataplane/engine/provisional_interest.hh"

#include "tests/broker/replies/reply_worker.hh"

#include <set>
#include <sstream>

#include <gtest/gtest.h>

namespace wirebird::engine {
namespace {

class provisional : public testing::Test {
 protected:
  void add(accounts::account_record& in, int count) {
    std::string lines;
    for (int i = 0; i < count; ++i) {
      interest.add(lines, in, "inbox." + std::to_string(i), worker.now);
      apply(std::exchange(lines, {}));
    }
  }
  /// Plays the engine.
  void apply(std::string_view lines) {
    std::istringstream input{std::string(lines)};
    for (std::string verb, account, subject, rest;
         getline(input >> verb >> account >> subject, rest);)
      ASSERT_TRUE(verb == "RS+" ? known[account].insert(subject).second
                                : known[account].erase(subject) == 1);
  }

  accounts::account_record first{"A"};
  accounts::account_record second{"B"};
  broker::reply_worker worker;
  std::map<std::string, std::set<std::string>> known;
  provisional_interest interest{*worker.store, worker.timers,
                                [this](std::string_view lines) { apply(lines); }};
};

TEST_F(provisional, interest_lasts_for_two_seconds_after_the_last_request) {
  add(first, 10'000);
  worker.advance(std::chrono::milliseconds(1900));
  EXPECT_EQ(known["A"].size(), 10'000U);
  add(first, 5);
  add(second, 5);
  worker.advance(std::chrono::seconds(1));
  EXPECT_EQ(known["A"].size(), 5U);
  std::string lines;
  interest.withdraw_matching(lines, "A", "inbox.*");
  interest.add(lines, first, "inbox.>", worker.now);
  apply(lines);
  EXPECT_TRUE(known["A"].empty());
  EXPECT_EQ(known["B"].size(), 5U);
}

TEST_F(provisional, a_flood_withdraws_and_counts_only_the_interest_of_its_account) {
  worker.heap_bytes_max = heap_bytes() + 8'000'000;
  add(second, 500);
  add(first, 10'000);
  const std::uint64_t dropped = worker.counts.engine_reply_interest_dropped.value();
  EXPECT_GT(dropped, 0U);
  EXPECT_EQ(known["A"].size(), 10'000 - dropped);
  EXPECT_EQ(known["B"].size(), 500U);
}

}  // namespace
}  // namespace wirebird::engine
