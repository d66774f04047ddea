#include "dataplane/engine/push_inboxes.hh"

#include <cstddef>
#include <optional>
#include <string>

#include <gtest/gtest.h>

namespace wirebird::engine {
namespace {

constexpr std::size_t limit = push_inboxes::inboxes_max;

std::string inbox_of(std::size_t number) {
  return "inbox." + std::to_string(number);
}

/// Describes the ephemeral consumer `S.<number>`.
void describe(push_inboxes& inboxes, std::size_t number) {
  inboxes.on_described(R"({"stream_name":"S","name":")" + std::to_string(number) +
                       R"(","config":{"deliver_subject":")" + inbox_of(number) + R"("}})");
}

TEST(push_inboxes, a_call_advances_the_withdrawal_of_its_consumer_and_never_delays_it) {
  push_inboxes inboxes;
  for (std::size_t number = 0; number < 3; ++number) {
    describe(inboxes, number);
    ASSERT_TRUE(inboxes.on_withdrawn(inbox_of(number), "", 100));
  }
  EXPECT_TRUE(inboxes.advance_withdrawal("S.0", 50));
  EXPECT_TRUE(inboxes.advance_withdrawal("S.1", 200));
  EXPECT_FALSE(inboxes.advance_withdrawal("S.3", 0));
  EXPECT_EQ(inboxes.take_withdrawals(49), "");
  EXPECT_EQ(inboxes.take_withdrawals(99), "LS- inbox.0\r\n");
  EXPECT_EQ(inboxes.take_withdrawals(100), "LS- inbox.1\r\nLS- inbox.2\r\n");
  EXPECT_FALSE(inboxes.has_withdrawals());
}

TEST(push_inboxes, a_subscribed_inbox_stays_known_while_ten_times_the_limit_come_and_go) {
  push_inboxes inboxes;
  describe(inboxes, 0);
  for (std::size_t number = 1; number < 10 * limit; ++number) {
    describe(inboxes, number);
    ASSERT_FALSE(inboxes.on_withdrawn(inbox_of(number), "", std::nullopt));
  }
  EXPECT_FALSE(inboxes.on_withdrawn(inbox_of(1), "", 100));
  EXPECT_TRUE(inboxes.on_withdrawn(inbox_of(0), "", 100));
}

TEST(push_inboxes, inboxes_that_are_never_withdrawn_are_forgotten_at_the_limit) {
  push_inboxes inboxes;
  for (std::size_t number = 0; number <= limit; ++number) describe(inboxes, number);
  EXPECT_FALSE(inboxes.on_withdrawn(inbox_of(0), "", 100));
  EXPECT_TRUE(inboxes.on_withdrawn(inbox_of(limit), "", 100));
}

TEST(push_inboxes, withdrawals_beyond_the_limit_pass_and_a_forgotten_inbox_can_still_return) {
  push_inboxes inboxes;
  for (std::size_t number = 0; number <= limit; ++number) {
    describe(inboxes, number);
    ASSERT_EQ(inboxes.on_withdrawn(inbox_of(number), "", 100), number < limit);
  }
  for (std::size_t number = 1; number < limit; ++number)
    inboxes.on_subscribed(inbox_of(number), "");
  EXPECT_EQ(inboxes.take_withdrawals(100), "LS- inbox.0\r\n");
}

}  // namespace
}  // namespace wirebird::engine
