#include "tests/tcp/dialogue.hh"

#include <string>
#include <utility>
#include <vector>

// RFC 8985, and what undoes a false alarm: RFC 2883 with 3708, 3522, 5682.
namespace wirebird::tcp {

using range = std::pair<std::uint32_t, std::uint32_t>;
using segments = std::vector<std::uint32_t>;

/// Segments of 1000 bytes over a round trip of 50 ms.
class rack_tlp : public dialogue {
 protected:
  rack_tlp() { start({}); }

  void begin(bool with_stamps = false) {
    spoken syn{.flags = "S", .mss = static_cast<std::uint16_t>(with_stamps ? 1012 : 1000)};
    syn.sack_ok = true;
    if (with_stamps) syn.ts = 100;
    send(syn);
    const std::optional<std::uint32_t> echo = said.front().ts;
    said.clear();
    clock_.advance(50ms);
    spoken ack{.seq = 1, .ack = 1};
    if (with_stamps) {
      ack.ts = 150;
      ack.echo = echo;
    }
    send(ack);
  }
  void write_segments(std::size_t count) { write(std::string(1000 * count, 'x')); }
  void acknowledge(std::uint32_t ack, std::vector<range> blocks = {}) {
    send({.seq = 1, .ack = ack, .sack = std::move(blocks)});
  }
  void pass(duration length) {
    const instant end = clock_.now() + length;
    for (iterate(); clock_.now() < end; iterate())
      clock_.advance(std::min(duration(1ms), duration(end - clock_.now())));
  }
  segments sent() {
    segments all;
    for (const spoken& each : std::exchange(said, {}))
      if (!each.text.empty()) all.push_back(each.seq);
    return all;
  }
  const counters& counts() { return stack_->counts(); }
};

// 7.3: the last segments are lost, and no ACK will ever tell.
TEST_F(rack_tlp, a_lost_tail_is_asked_for_after_two_round_trips) {
  begin();
  write_segments(5);
  sent();
  pass(50ms);
  acknowledge(3001);
  pass(104ms);
  EXPECT_EQ(sent(), segments{});
  pass(4ms);
  EXPECT_EQ(sent(), segments{4001});
  pass(50ms);
  acknowledge(3001, {{4001, 5001}});
  pass(20ms);
  EXPECT_EQ(sent(), segments{3001});
  acknowledge(5001);
  EXPECT_EQ(counts().timeouts.value(), 0U);
  EXPECT_EQ(counts().tail_probes.value(), 1U);
}

TEST_F(rack_tlp, the_probe_is_new_text_where_there_is_some) {
  begin();
  write_segments(12);
  EXPECT_EQ(sent().size(), 10U);
  pass(107ms);
  EXPECT_EQ(sent(), segments{10001}) << "beyond the congestion window";
  pass(10ms);
  EXPECT_EQ(sent(), segments{}) << "once";
}

// 7.4.2
TEST_F(rack_tlp, only_a_probe_that_repaired_a_loss_is_a_sign_of_congestion) {
  for (const bool was_lost : {false, true}) {
    start({});
    begin();
    write_segments(5);
    pass(108ms);
    sent();
    acknowledge(5001, was_lost ? std::vector<range>{} : std::vector<range>{{4001, 5001}});
    write_segments(1);
    pass(50ms);
    acknowledge(6001);
    EXPECT_EQ(user.below->facts().congestion_window < 10000, was_lost);
  }
}

TEST_F(rack_tlp, one_segment_alone_may_wait_for_a_delayed_ack) {
  begin();
  write_segments(1);
  sent();
  pass(240ms);
  EXPECT_EQ(sent(), segments{});
}

// 6.2: a segment that was overtaken by one other, and no third to show it.
TEST_F(rack_tlp, a_loss_with_a_single_successor_is_found_a_quarter_round_trip_later) {
  begin();
  write_segments(2);
  sent();
  pass(50ms);
  acknowledge(1, {{1001, 2001}});
  pass(12ms);
  EXPECT_EQ(sent(), segments{});
  pass(2ms);
  EXPECT_EQ(sent(), segments{1});
}

TEST_F(rack_tlp, a_lost_repetition_is_repeated_without_a_timeout) {
  begin();
  write_segments(20);
  sent();
  pass(50ms);
  acknowledge(1, {{1001, 10001}});
  EXPECT_EQ(sent().front(), 1U);
  pass(50ms);
  acknowledge(1, {{1001, 12001}});  // what left after the repetition has arrived
  pass(3ms);
  EXPECT_EQ(sent().front(), 1U);
  EXPECT_EQ(counts().timeouts.value(), 0U);
}

// RFC 3708: the peer has received each repeated segment twice.
TEST_F(rack_tlp, duplicates_that_the_peer_reports_restore_the_window) {
  begin();
  write_segments(10);
  sent();
  pass(50ms);
  acknowledge(1, {{2001, 10001}});
  EXPECT_EQ(sent(), (segments{1, 1001}));
  acknowledge(10001);  // both were only late
  EXPECT_EQ(user.below->facts().congestion_window, 7000U);
  acknowledge(10001, {{1, 1001}});
  EXPECT_EQ(user.below->facts().congestion_window, 7000U);
  acknowledge(10001, {{1001, 2001}});
  EXPECT_EQ(user.below->facts().congestion_window, 10000U);
  EXPECT_EQ(counts().spurious_retransmits.value(), 1U);
}

// 6.2 step 4.
TEST_F(rack_tlp, after_a_false_alarm_it_waits_longer) {
  begin();
  write_segments(10);
  sent();
  pass(50ms);
  acknowledge(1, {{1001, 10001}});
  EXPECT_EQ(sent(), segments{1});
  acknowledge(10001, {{1, 1001}});
  write_segments(10);
  sent();
  pass(50ms);
  acknowledge(10001, {{11001, 20001}});
  pass(20ms);
  EXPECT_EQ(sent(), segments{}) << "two quarters of a round trip";
  acknowledge(20001);
  EXPECT_EQ(counts().fast_retransmits.value(), 1U);
}

/// A path that stands still for longer than the timeout and then delivers all.
class needless_timeout : public rack_tlp {
 protected:
  /// Ten segments in flight, of which the first is repeated.
  void time_out() {
    write_segments(10);
    stamp = said.front().ts;
    pass(50ms);
    sent();
    pass(400ms);
    ASSERT_GE(counts().timeouts.value(), 1U);
    sent();
  }
  std::optional<std::uint32_t> stamp;
};

// RFC 3522: the echo is older than the repetition.
TEST_F(needless_timeout, is_seen_by_the_timestamp) {
  begin(true);
  time_out();
  send({.seq = 1, .ack = 1001, .ts = 600, .echo = stamp});
  EXPECT_EQ(sent(), segments{}) << "nothing else is repeated";
  EXPECT_EQ(user.below->facts().congestion_window, 11000U);
}

// RFC 5682 3.1: a peer without timestamps, such as Windows.
TEST_F(needless_timeout, is_seen_when_new_text_goes_first) {
  begin();
  time_out();
  write_segments(5);
  sent();
  acknowledge(1001);
  EXPECT_EQ(sent(), (segments{10001, 11001}));
  acknowledge(2001);
  EXPECT_EQ(counts().spurious_retransmits.value(), 1U);
  for (const std::uint32_t each : sent()) EXPECT_GT(each, 11001U);
}

TEST_F(needless_timeout, is_none_when_new_text_overtakes_the_old) {
  begin();
  time_out();
  write_segments(5);
  sent();
  acknowledge(1001);
  sent();
  acknowledge(1001, {{10001, 11001}});
  EXPECT_EQ(sent().front(), 1001U);
  EXPECT_EQ(counts().spurious_retransmits.value(), 0U);
}

}  // namespace wirebird::tcp
