#include "perf/load/mixed/ledger.hh"

#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::load {
namespace {

/// Jobs of one publisher. The test delivers them, to any member of their group.
class published_jobs : public testing::Test {
 protected:
  static constexpr std::size_t count = 40;

  published_jobs() {
    for (std::size_t i = 1; i <= count; ++i) frames.emplace_back(ledger.publish(0, i));
  }
  [[nodiscard]] std::size_t member_for(std::size_t job) const {
    return std::stoul(frames[job].substr(frames[job].find(".v") + 2)) * 4;
  }
  [[nodiscard]] std::string delivery_of(std::size_t job, std::size_t subscriber) const {
    std::string text = frames[job];
    text.replace(text.find("PUB"), 3, "MSG");
    const std::size_t reply = text.find("_INBOX");
    return text.substr(0, reply) + std::to_string(subscriber + 1) + " " + text.substr(reply);
  }
  bool accepts(std::size_t subscriber, std::string_view text) {
    return ledger.check(subscriber, text) && text.empty();
  }
  bool deliver(std::size_t job, std::size_t member = 0) {
    const std::size_t subscriber = (member_for(job) + member) % mixed_traffic::subscribers;
    return accepts(subscriber, delivery_of(job, subscriber));
  }

  mixed_ledger ledger{mixed_traffic(traffic_kind::jobs, "bench"), 1, 512};
  std::vector<std::string> frames;
};

TEST_F(published_jobs, are_lost_until_they_are_delivered) {
  for (std::size_t i = 0; i < count; ++i) {
    EXPECT_EQ(ledger.faults().lost, count - i);
    EXPECT_TRUE(deliver(i, i % 4));
  }
  EXPECT_TRUE(ledger.all_delivered());
  EXPECT_EQ(ledger.faults().duplicated + ledger.faults().reordered, 0U);
}

TEST_F(published_jobs, go_to_one_member_of_their_own_group) {
  EXPECT_FALSE(deliver(0, 4));
  EXPECT_TRUE(deliver(0, 0));
  EXPECT_TRUE(deliver(0, 1));
  EXPECT_EQ(ledger.faults().duplicated, 1U);
  EXPECT_EQ(ledger.delivered(), 1U);
}

TEST_F(published_jobs, keep_their_order) {
  std::set<std::size_t> members;
  for (std::size_t i = count; i-- > 0; members.insert(member_for(i))) EXPECT_TRUE(deliver(i));
  EXPECT_EQ(ledger.faults().reordered, count - members.size());
}

TEST_F(published_jobs, may_be_split_but_not_changed_at_any_byte) {
  for (std::size_t job = 0; job < count; ++job) {
    const std::string right = delivery_of(job, member_for(job));
    for (std::size_t at = 0; at < right.size(); ++at) {
      std::string_view part = std::string_view(right).substr(0, at);
      ASSERT_TRUE(ledger.check(member_for(job), part) && part.size() == at) << job << ' ' << at;
      std::string wrong = right;
      wrong[at] ^= 1;
      ASSERT_FALSE(accepts(member_for(job), wrong)) << job << ' ' << at;
    }
  }
}

TEST(mixed_traffic_shape, ticks_have_their_stated_fan_out_and_stop_at_the_window) {
  constexpr std::uint64_t window = 20'000;
  mixed_ledger ledger(mixed_traffic(traffic_kind::ticks, "bench"), 1, window);
  while (!ledger.publish(0, 2 * window).empty()) {
  }
  EXPECT_LE(ledger.published(), window);
  EXPECT_NEAR(static_cast<double>(ledger.faults().lost) / static_cast<double>(ledger.published()),
              2.3, 0.05);
}

}  // namespace
}  // namespace wirebird::load
