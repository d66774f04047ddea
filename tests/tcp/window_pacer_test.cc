#include "dataplane/base/flow_limits.hh"
#include "tests/tcp/dialogue.hh"

namespace wirebird::tcp {
namespace {

class paced_windows : public dialogue {
 protected:
  static constexpr std::uint32_t segment_bytes = 1000;

  paced_windows() {
    start({.receive_ring_frames = 128});
    stack_->pace_windows(wire_);
    wire_.speed_mbps = 1000;
    wire_.paced_until = never;
    establish({.mss = segment_bytes});
  }

  /// Other workers have reserved the link for this long.
  void fill_link(duration time) { wire_.reserved_until = tasks_.exact_time() + time; }
  /// returns: the bytes that the peer may still send.
  std::uint32_t open_bytes() {
    for (const spoken& each : std::exchange(said, {})) {
      EXPECT_GE(each.ack + each.win.value(), edge_) << "the edge has moved back";
      edge_ = each.ack + each.win.value();
    }
    return edge_ - next_;
  }
  /// Sends up to 50 segments. returns: whether the window has closed first.
  bool fills_window() {
    for (int i = 0; i < 50; ++i, next_ += segment_bytes) {
      if (open_bytes() < segment_bytes) return true;
      send({.seq = next_, .ack = 1, .text = std::string(segment_bytes, 'x')});
    }
    return false;
  }
  /// Each reading of the work clock advances it.
  void poll_for(duration time) {
    for (const instant end = tasks_.exact_time() + time; tasks_.exact_time() < end;) iterate();
  }

  shared_wire wire_{2};
  std::uint32_t next_ = 1;
  std::uint32_t edge_ = 1 + receive_window_min;
};

TEST_F(paced_windows, open_without_a_probe_when_their_turn_comes) {
  fill_link(300us);
  ASSERT_TRUE(fills_window());
  EXPECT_EQ(user.received.size(), next_ - 1);
  poll_for(100us);
  EXPECT_LT(open_bytes(), segment_bytes);
  poll_for(1ms);
  EXPECT_GE(open_bytes(), receive_window_min - segment_bytes);
  EXPECT_FALSE(stack_->has_paced_windows());
}

TEST_F(paced_windows, do_not_wait_on_a_link_of_unknown_speed) {
  fill_link(300us);
  wire_.speed_mbps = 0;
  EXPECT_FALSE(fills_window());
}

TEST_F(paced_windows, open_if_the_speed_becomes_unknown_during_the_wait) {
  fill_link(300us);
  ASSERT_TRUE(fills_window());
  wire_.speed_mbps = 0;
  poll_for(300us);
  EXPECT_FALSE(fills_window());
}

TEST_F(paced_windows, do_not_wait_until_a_timer_of_the_peer_expires) {
  fill_link(200ms);
  EXPECT_FALSE(fills_window());
}

TEST_F(paced_windows, skip_the_turn_of_a_connection_that_has_ended) {
  fill_link(300us);
  ASSERT_TRUE(fills_window());
  send({.flags = "R", .seq = next_});
  poll_for(300us);
  expect_silence();
  EXPECT_FALSE(stack_->has_paced_windows());
}

}  // namespace
}  // namespace wirebird::tcp
