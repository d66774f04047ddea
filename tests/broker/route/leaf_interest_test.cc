// The interest of a peer's own clients and of the leaf clusters behind it.
#include "tests/broker/route/route_peers.hh"

#include <string>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

class route_with_leaves : public route {
 protected:
  client join_with_origins() {
    client peer{around, accept_route(around)};
    peer.send("INFO {\"server_id\":\"PEER\",\"lnoc\":true,\"lnocu\":true}\r\n");
    control.register_all();
    around.settle();
    return peer;
  }
  std::size_t wanted() { return around.broker_->route_summaries().at(0).subscriptions; }
};

TEST_F(route_with_leaves, peer_without_lnocu_ends_all_origins_at_once) {
  client peer = join();
  peer.send("LS+ edge $G a\r\nLS+ edge $G b q 1\r\nRS+ $G c\r\n");
  EXPECT_EQ(wanted(), 3U);
  peer.send("RS- $G a\r\nLS-  $G b q\r\nLS- $G c\r\n");
  EXPECT_EQ(wanted(), 0U);
}

TEST_F(route_with_leaves, repeated_and_unmatched_lines_change_nothing) {
  client peer = join_with_origins();
  peer.send("RS+ $G a\r\nLS- edge $G a\r\nLS+ edge $G b\r\nLS+ edge $G b\r\nRS- $G b\r\n");
  EXPECT_EQ(wanted(), 2U);
  peer.send("LS- edge $G b\r\nRS- $G a\r\n");
  EXPECT_EQ(wanted(), 0U);
}

TEST_F(route_with_leaves, greatest_weights_do_not_overflow) {
  client peer = join_with_origins();
  // 8 x 2^29 is 0 in 32 bits.
  for (int i = 0; i < 8; ++i) peer.send("LS+ e" + std::to_string(i) + " $G a q 536870912\r\n");
  EXPECT_EQ(wanted(), 8U) << "each origin counts";
}

TEST_F(route_with_leaves, subject_for_loop_detection_ends_without_its_origin) {
  client peer = join();
  peer.send("LS+ edge $G $LDS.one\r\n");
  EXPECT_EQ(wanted(), 1U);
  peer.send("LS-  $G $LDS.one\r\n");
  EXPECT_EQ(wanted(), 0U);
}

}  // namespace
}  // namespace wirebird::broker
