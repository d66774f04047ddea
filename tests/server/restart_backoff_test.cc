#include "control/os/restart_backoff.hh"

#include <chrono>

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

TEST(restart_backoff, doubles_up_to_the_limit_until_a_process_stays_up) {
  using namespace std::chrono_literals;
  restart_backoff backoff(1s, 5s);
  instant now(100s);
  const auto pause_after = [&](duration uptime) {
    backoff.on_start(now);
    const instant end = now + uptime;
    now = backoff.on_failure(end);
    return now - end;
  };
  for (const auto expected : {1s, 2s, 4s, 5s, 5s}) EXPECT_EQ(pause_after(0s), expected);
  EXPECT_EQ(pause_after(4s), 1s) << "a late failure is still a failure";
  EXPECT_EQ(pause_after(5s), 0s);
  EXPECT_EQ(pause_after(0s), 2s);
  backoff.reset();
  EXPECT_EQ(pause_after(0s), 1s);
}

}  // namespace
}  // namespace wirebird::agent
