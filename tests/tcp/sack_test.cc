#include "dataplane/tcp/limits.hh"
#include "tests/tcp/dialogue.hh"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::tcp {

using range = std::pair<std::uint32_t, std::uint32_t>;

/// Segments of 1000 bytes; the peer acknowledges with SACK blocks.
class sack : public dialogue {
 protected:
  sack() { start({}); }
  void begin(std::size_t size) {
    establish({.mss = 1000, .sack_ok = true});
    write(std::string(size, 'x'));
    said.clear();
    clock_.advance(100us);
  }
  void acknowledge(std::uint32_t ack, std::vector<range> blocks = {}) {
    send({.seq = 1, .ack = ack, .sack = std::move(blocks)});
  }
  /// Where the segments sent since the last call begin.
  std::vector<std::uint32_t> sent() {
    std::vector<std::uint32_t> all;
    for (const spoken& each : std::exchange(said, {}))
      if (!each.text.empty()) all.push_back(each.seq);
    return all;
  }
};

using segments = std::vector<std::uint32_t>;

/// The parameter: bytes of each SACK block. One byte is missing between two of them.
class sack_holes : public sack, public ::testing::WithParamInterface<std::uint32_t> {};
INSTANTIATE_TEST_SUITE_P(between, sack_holes, ::testing::Values(1U, 7U, 40U, 127U, 128U, 300U));

TEST_P(sack_holes, buy_few_retransmissions) {
  constexpr std::uint32_t text_bytes = 10'000;
  begin(text_bytes);
  for (std::uint32_t at = 2; at + GetParam() < text_bytes; at += GetParam() + 1)
    acknowledge(1, {{at, at + GetParam()}});
  clock_.advance(100ms);
  acknowledge(1);
  EXPECT_LE(sent().size(), text_bytes / limits::sack_island_min + 2);
}

TEST_F(sack, losses_of_one_window_are_repaired_within_a_round_trip) {
  begin(10000);  // 1, 3001 and 5001 are lost
  acknowledge(1, {{1001, 2001}});
  acknowledge(1, {{1001, 3001}});
  EXPECT_EQ(sent(), segments{});
  acknowledge(1, {{4001, 5001}, {1001, 3001}});
  EXPECT_EQ(sent(), (segments{1, 3001}));
  acknowledge(1, {{6001, 7001}, {4001, 5001}, {1001, 3001}});
  acknowledge(1, {{6001, 8001}, {4001, 5001}, {1001, 3001}});
  acknowledge(1, {{6001, 9001}, {4001, 5001}, {1001, 3001}});
  acknowledge(1, {{6001, 10001}, {4001, 5001}, {1001, 3001}});
  EXPECT_EQ(sent(), segments{5001});
  acknowledge(10001);
  EXPECT_EQ(stack_->counts().timeouts.value(), 0U);
  EXPECT_EQ(stack_->counts().retransmitted.value(), 3U);
  EXPECT_EQ(stack_->counts().fast_retransmits.value(), 1U);
}

TEST_F(sack, nothing_that_has_arrived_is_sent_again_after_a_timeout) {
  begin(10000);
  acknowledge(1, {{2001, 3001}});
  acknowledge(1, {{2001, 4001}});
  clock_.advance(205ms);
  iterate();
  EXPECT_EQ(sent(), segments{1});
  acknowledge(1001, {{2001, 4001}});
  EXPECT_EQ(sent(), (segments{1001, 4001}));
  acknowledge(4001);
  EXPECT_EQ(sent().front(), 5001U);
}

TEST_F(sack, a_peer_that_drops_what_it_had_gets_it_again) {
  begin(4000);
  acknowledge(1, {{1001, 4001}});
  EXPECT_EQ(sent(), segments{1});
  acknowledge(1001);
  skip_for(2s);
  acknowledge(2001);
  acknowledge(3001);
  acknowledge(4001);
  EXPECT_TRUE(user.below->output().empty());
  EXPECT_FALSE(user.ended);
}

TEST_F(sack, ranges_without_end_cost_no_memory_and_stop_nothing) {
  begin(10000);
  for (std::uint32_t i = 2; i < 9000; i += 2) acknowledge(1, {{i, i + 1}});
  said.clear();
  for (int i = 0; i < 20 && !user.below->output().empty(); ++i) {
    skip_for(300ms);
    acknowledge(static_cast<std::uint32_t>(1 + 1000 * std::min(i + 1, 10)));
  }
  EXPECT_TRUE(user.below->output().empty());
  EXPECT_FALSE(user.ended);
}

// RFC 6675 5 counts an ACK with SACK news whatever else it says.
TEST_F(sack, a_loss_is_found_by_an_ack_that_also_acknowledges_something_new) {
  begin(10000);
  acknowledge(1001, {{2001, 10001}});
  EXPECT_EQ(sent(), segments{1001});
  acknowledge(10001);
  EXPECT_EQ(stack_->counts().timeouts.value(), 0U);
}

// RFC 2018 8.
TEST_F(sack, a_peer_that_drops_a_whole_window_gets_it_again_in_a_few_round_trips) {
  begin(10000);
  acknowledge(1, {{1001, 10001}});
  EXPECT_EQ(sent(), segments{1});
  acknowledge(1001);
  unsigned round_trips = 0;
  for (; round_trips < 20 && !user.below->output().empty(); ++round_trips) {
    const segments again = sent();
    ASSERT_FALSE(again.empty()) << "after " << round_trips << " round trips";
    EXPECT_EQ(std::set<std::uint32_t>(again.begin(), again.end()).size(), again.size());
    for (const std::uint32_t each : again) acknowledge(each + 1000);
  }
  EXPECT_LE(round_trips, 4U);
  EXPECT_EQ(stack_->counts().timeouts.value(), 0U);
}

TEST_F(sack, what_a_peer_dropped_before_any_recovery_is_sent_from_the_left_edge) {
  begin(4000);
  acknowledge(1, {{1001, 2001}});
  acknowledge(1001);
  clock_.advance(100ms);
  iterate();
  const segments again = sent();
  ASSERT_FALSE(again.empty());
  EXPECT_EQ(again.front(), 1001U);
}

TEST_F(sack, the_timeout_counts_from_the_repetition) {
  begin(10000);
  clock_.advance(150ms);
  acknowledge(1, {{1001, 10001}});
  EXPECT_EQ(sent(), segments{1});
  clock_.advance(150ms);
  iterate();
  EXPECT_EQ(stack_->counts().timeouts.value(), 0U);
  clock_.advance(100ms);
  iterate();
  EXPECT_EQ(stack_->counts().timeouts.value(), 1U);
  said.clear();
}

TEST_F(sack, a_smaller_path_mtu_during_recovery_sends_no_more_than_the_congestion_window) {
  begin(10000);
  acknowledge(1, {{7001, 10001}});
  said.clear();
  report(path_error::kind::too_big, 1, 640);
  std::size_t bytes = 0;
  std::set<std::uint32_t> begins;
  for (const spoken& each : said) {
    bytes += each.text.size();
    EXPECT_TRUE(begins.insert(each.seq).second) << each.seq << " twice";
  }
  EXPECT_GT(bytes, 3000U);
  EXPECT_LE(bytes, 4000U) << "what has arrived and one segment (RFC 6937 3)";
  said.clear();
}

}  // namespace wirebird::tcp
