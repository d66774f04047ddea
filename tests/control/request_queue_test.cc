#include "control/daemon/system/request_queue.hh"

#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

class queued_requests : public testing::Test {
 protected:
  static constexpr std::size_t budget = 1000;

  /// returns: how many were accepted.
  std::size_t ask(const std::string& account, std::size_t count) {
    std::size_t accepted = 0;
    for (std::size_t i = 0; i < count; ++i)
      if (queue_.add(account, {1, [this, account] { started_ += account; }}, budget)) ++accepted;
    return accepted;
  }
  void reply(const std::string& account, std::size_t bytes) {
    queue_.finish(account, {bytes, [this, account] { sent_ += account; }});
  }

  std::string started_;
  std::string sent_;
  bool can_send_ = false;
  request_queue::clock::time_point now_{};
  request_queue queue_{[this] { return can_send_; }, [this] { return now_; }};
};

TEST_F(queued_requests, of_one_account_take_half_of_the_free_memory) {
  EXPECT_EQ(ask("A", budget), budget / 2 + request_queue::running_per_account_max);
  EXPECT_EQ(ask("B", budget), budget / 4 + request_queue::running_per_account_max);
}

TEST_F(queued_requests, take_turns_when_all_places_are_in_use) {
  for (std::size_t i = 0; i < request_queue::running_max; ++i) ask(std::to_string(i), 1);
  started_.clear();
  ask("A", 100);
  ask("B", 2);
  for (int i = 0; i < 6; ++i) queue_.finish(std::to_string(i), {});
  EXPECT_EQ(started_, "ABABAA");
}

TEST_F(queued_requests, alternate_between_the_ends_of_a_long_backlog_until_they_are_overdue) {
  ask("A", request_queue::running_per_account_max);
  const auto add = [this](std::string_view names) {
    for (const char name : names) {
      const auto run = [this, name, arrived = now_] {
        started_ += queue_.is_overdue(arrived) ? '!' : name;
      };
      EXPECT_TRUE(queue_.add("A", {1, run, now_}, budget));
    }
  };
  const auto start = [this](int count) {
    started_.clear();
    for (int i = 0; i < count; ++i) queue_.finish("A", {});
    return started_;
  };
  add("abcdefg");
  EXPECT_EQ(start(2), "ab");
  now_ += request_queue::long_wait;
  add("wxyz");
  EXPECT_EQ(start(4), "zcyd");
  now_ += request_queue::wait_max - request_queue::long_wait;
  EXPECT_EQ(start(5), "!!!xw");
}

TEST_F(queued_requests, wait_for_their_accounts_replies_which_share_a_budget) {
  ask("A", request_queue::running_per_account_max + 1);
  ask("B", 1);
  started_.clear();
  reply("A", 250);
  reply("A", 250);
  EXPECT_FALSE(queue_.has_room_for_reply("A", 250, budget));
  EXPECT_TRUE(queue_.has_room_for_reply("B", 500, budget));
  reply("B", 500);
  EXPECT_EQ(started_ + sent_, "");
  can_send_ = true;
  queue_.advance();
  EXPECT_EQ(sent_, "ABA");
  EXPECT_EQ(started_, "A");
}

}  // namespace
}  // namespace wirebird::control
