#include "control/server/engine/account_loads.hh"

#include <atomic>
#include <chrono>
#include <semaphore>
#include <string>

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

class account_loads_test : public testing::Test {
 protected:
  account_loads_test() { loads_.start(); }

  void start_engine() {
    loads_.on_engine_ready([this](const std::string&) { return is_loaded_.load(); });
    await_change();
  }
  void await_change() { ASSERT_TRUE(changes_.try_acquire_for(std::chrono::seconds(60))); }

  std::atomic<bool> is_loaded_ = false;
  std::counting_semaphore<> changes_{0};
  account_loads loads_{[this] { changes_.release(); }};
};

TEST_F(account_loads_test, a_second_request_waits_until_the_engine_has_the_account) {
  EXPECT_TRUE(loads_.admit("A"));
  EXPECT_FALSE(loads_.admit("A")) << "an engine that is starting cannot be asked";
  start_engine();
  for (int probe = 0; probe < 3; ++probe) {
    EXPECT_FALSE(loads_.admit("A"));
    await_change();
  }
  EXPECT_TRUE(loads_.admit("B"));
  is_loaded_ = true;
  EXPECT_FALSE(loads_.admit("A"));
  await_change();
  EXPECT_TRUE(loads_.admit("A"));
  EXPECT_TRUE(loads_.admit("A"));
}

TEST_F(account_loads_test, the_answer_of_an_ended_engine_does_not_count_for_the_next) {
  is_loaded_ = true;
  start_engine();
  EXPECT_TRUE(loads_.admit("A"));
  EXPECT_FALSE(loads_.admit("A"));
  loads_.on_engine_gone();
  await_change();
  EXPECT_TRUE(loads_.admit("A"));
  EXPECT_FALSE(loads_.admit("A"));
}

}  // namespace
}  // namespace wirebird::agent
