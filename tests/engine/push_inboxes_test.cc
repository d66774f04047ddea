#include "dataplane/engine/push_inboxes.hh"

#include <cstddef>
#include <string>

#include <gtest/gtest.h>

namespace wirebird::engine {
namespace {

constexpr std::size_t limit = push_inboxes::inboxes_max;

std::string inbox_of(std::size_t number) {
  return "inbox." + std::to_string(number);
}

/// Describes the ephemeral consumer `S.<number>`.
bool describe(push_inboxes& inboxes, std::size_t number) {
  return inboxes.on_described(R"({"stream_name":"S","name":")" + std::to_string(number) +
                              R"(","config":{"deliver_subject":")" + inbox_of(number) + R"("}})");
}

TEST(push_inboxes, a_description_reports_a_withdrawal_until_the_inbox_has_a_subscriber_again) {
  push_inboxes inboxes;
  EXPECT_FALSE(describe(inboxes, 0));
  EXPECT_EQ(inboxes.on_withdrawn(inbox_of(0), ""), "S.0");
  EXPECT_TRUE(describe(inboxes, 0));
  inboxes.on_subscribed(inbox_of(0), "");
  EXPECT_FALSE(describe(inboxes, 0));
}

TEST(push_inboxes, a_return_to_a_former_inbox_is_a_move) {
  push_inboxes inboxes;
  const char* const request = R"({"config":{"deliver_subject":"inbox.0"}})";
  describe(inboxes, 0);
  EXPECT_FALSE(inboxes.may_move("S.0", request));
  EXPECT_TRUE(inboxes.may_move("S.1", request));
  EXPECT_EQ(inboxes.on_withdrawn(inbox_of(0), ""), "S.0");
  inboxes.on_subscribed(inbox_of(0), "");
  EXPECT_TRUE(inboxes.may_move("S.0", request));
  describe(inboxes, 0);
  EXPECT_FALSE(inboxes.may_move("S.0", request));
}

TEST(push_inboxes, a_subscribed_inbox_stays_known_while_ten_times_the_limit_come_and_go) {
  push_inboxes inboxes;
  describe(inboxes, 0);
  for (std::size_t number = 1; number < 10 * limit; ++number) {
    describe(inboxes, number);
    ASSERT_NE(inboxes.on_withdrawn(inbox_of(number), ""), "");
  }
  EXPECT_EQ(inboxes.on_withdrawn(inbox_of(1), ""), "");
  EXPECT_EQ(inboxes.on_withdrawn(inbox_of(0), ""), "S.0");
}

TEST(push_inboxes, inboxes_that_are_never_withdrawn_are_forgotten_at_the_limit) {
  push_inboxes inboxes;
  for (std::size_t number = 0; number <= limit; ++number) describe(inboxes, number);
  EXPECT_EQ(inboxes.on_withdrawn(inbox_of(0), ""), "");
  EXPECT_NE(inboxes.on_withdrawn(inbox_of(limit), ""), "");
}

}  // namespace
}  // namespace wirebird::engine
