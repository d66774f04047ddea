#include "dataplane/broker/replies/reply_permits.hh"

#include "tests/broker/replies/reply_worker.hh"
#include "tests/broker/world.hh"

#include <map>
#include <random>
#include <string>

namespace wirebird::broker {
namespace {

TEST(reply_permits, hold_as_many_times_and_as_long_as_the_rules_say) {
  const auth::permissions rules{{}, {}, auth::response_permission{.max = 2, .expires = 10s}};
  reply_worker worker;
  reply_permits table(*worker.store, nullptr, rules);
  const instant now = instant{} + 1h;
  EXPECT_FALSE(table.use("a", now));
  table.grant("a", now);
  EXPECT_TRUE(table.use("a", now));
  EXPECT_FALSE(table.use("b", now));
  EXPECT_TRUE(table.use("a", now + 9s));
  EXPECT_FALSE(table.use("a", now + 9s));
  table.grant("a", now);
  EXPECT_FALSE(table.use("a", now + 10s));
}

TEST(reply_permits, negative_is_no_limit) {
  const auth::permissions rules{
      {}, {}, auth::response_permission{.max = -1, .expires = duration(-1)}};
  reply_worker worker;
  reply_permits table(*worker.store, nullptr, rules);
  table.grant("a", instant{});
  for (int i = 0; i < 1000; ++i) EXPECT_TRUE(table.use("a", instant{} + 1000h * i));
}

TEST(reply_permits, random_use_agrees_with_a_map) {
  struct promise {
    instant until;
    int left;
  };
  const auth::permissions rules{{}, {}, auth::response_permission{.max = 3, .expires = 1s}};
  reply_worker worker;
  reply_permits table(*worker.store, nullptr, rules);
  std::map<std::string, promise> model;
  std::mt19937 random(1);
  instant now = instant{} + 1h;
  for (int i = 0; i < 100'000; ++i) {
    const std::string reply = "inbox." + std::to_string(random() % 2000);
    if (random() % 2 == 0) {
      table.grant(reply, now);
      model[reply] = {now + 1s, 3};
    } else {
      const auto known = model.find(reply);
      const bool may = known != model.end() && known->second.until > now && known->second.left > 0;
      if (may) --known->second.left;
      EXPECT_EQ(table.use(reply, now), may) << reply;
    }
    now += std::chrono::microseconds(random() % 1000);
  }
}

}  // namespace
}  // namespace wirebird::broker
