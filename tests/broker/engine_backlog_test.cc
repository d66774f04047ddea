#include "dataplane/broker/flow/engine_backlog.hh"

#include <string>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

constexpr engine_backlog::link_state overrun_link{
    .taken = 0, .sent = 1'000'000, .reserve = 160'000, .is_overrun = true};

TEST(engine_backlog, replication_and_the_api_are_never_dropped) {
  engine_backlog rule;
  for (const char* const subject : {"$NRG.AE.x", "$JSC.SYNC.x", "$JS.API.INFO", "$JS.ACK.S.C.1"})
    EXPECT_FALSE(rule.drops({subject, "", 1, 1'000'000}, overrun_link)) << subject;
  EXPECT_FALSE(rule.drops({"to.a.source", "$JS.ACK.S.C.1", 1, 1'000'000}, overrun_link));
  EXPECT_TRUE(rule.drops({"orders", "inbox", 1, 1'000'000}, overrun_link));
}

TEST(engine_backlog, many_subjects_share_a_reserve_that_progress_renews) {
  engine_backlog rule;
  std::size_t kept = 0;
  for (int i = 0; i < 10'000; ++i)
    if (!rule.drops({std::to_string(i), "", 1, 1000}, overrun_link)) kept += 1000;
  EXPECT_GT(kept, overrun_link.reserve / 2);
  EXPECT_LE(kept, overrun_link.reserve);

  engine_backlog::link_state later = overrun_link;
  later.sent *= 2;
  later.taken = overrun_link.sent - 1;
  EXPECT_TRUE(rule.drops({"quiet", "", 1, 2000}, later));
  ++later.taken;
  EXPECT_FALSE(rule.drops({"quiet", "", 1, 2000}, later));
}

}  // namespace
}  // namespace wirebird::broker
