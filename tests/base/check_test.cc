#include "dataplane/base/check.hh"

#include "dataplane/base/counter.hh"

#include <gtest/gtest.h>

namespace wirebird {
namespace {

TEST(check_death, broken_promise_says_where_and_what) {
  EXPECT_DEATH(check(1 + 1 == 3, "sums are wrong"), "check_test.cc:.*sums are wrong");
}

TEST(check, kept_promise_is_silent) {
  check(1 + 1 == 2, "sums are wrong");
}

TEST(check_death, a_failed_assertion_prints_its_condition) {
  if (!is_checking_build) GTEST_SKIP() << "a release has no assertions";
  EXPECT_DEATH(WIREBIRD_ASSERT(2 < 1), "check_test.cc:.*assertion failed: 2 < 1");
}

TEST(check, only_a_checking_build_evaluates_an_assertion) {
  int calls = 0;
  const auto holds = [&] { return ++calls > 0; };
  WIREBIRD_ASSERT(holds());
  EXPECT_EQ(calls, is_checking_build ? 1 : 0);
}

TEST(counter, counts) {
  counter count;
  EXPECT_EQ(count.value(), 0U);
  count.add();
  count.add(41);
  EXPECT_EQ(count.value(), 42U);
}

}  // namespace
}  // namespace wirebird
