// The permissions of routes.
#include "tests/broker/route/route_peers.hh"

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

class route_with_permissions : public route {
 protected:
  static world_options with_permissions() {
    world_options given;
    given.rules.route.imports.deny.push_back({"secret.>", {}});
    given.rules.route.exports.allow.push_back({"open.>", {}});
    given.rules.route.exports.deny.push_back({"open.not.*", {}});
    return given;
  }
  route_with_permissions() : route(with_permissions()) {}
};

TEST_F(route_with_permissions, denied_subject_reaches_no_wildcard_of_a_peer) {
  client peer = join();
  client writer = around.connect_quiet();
  writer.send("SUB inbox 9\r\n");
  peer.send("RS+ $G open.>\r\nRS+ $G open.*.* q 1000\r\n");
  static_cast<void>(peer.take());
  for (int i = 0; i < 3; ++i)  // the third time from the cache
    EXPECT_EQ(writer.ask("PUB open.not.a inbox 0\r\n\r\n"),
              support::no_responders_for("open.not.a", "inbox 9"));
  peer.send("RMSG $G open.not.a | q 0\r\n\r\n");
  writer.send("PUB open.b.a 0\r\n\r\n");
  EXPECT_EQ(peer.take(), "RMSG $G open.b.a | q 0\r\n\r\n");
  EXPECT_EQ(writer.ask("SUB open.not.a q 1\r\nPUB open.not.a 0\r\n\r\n"),
            "MSG open.not.a 1 0\r\n\r\n");
}

TEST_F(route_with_permissions, they_hold_in_the_system_account) {
  client peer = join();
  peer.send("RS+ $SYS c\r\nRS+ $SYS open.c\r\n");
  EXPECT_EQ(around.broker_->route_summaries().at(0).subscriptions, 1U);
}

TEST_F(route_with_permissions, interest_crosses_only_as_they_say) {
  client peer = join();
  client reader = around.connect_quiet();
  reader.send("SUB secret.a 1\r\nSUB b 2\r\n");
  EXPECT_EQ(peer.take(), "RS+ $G b\r\n");
  peer.send("RS+ $G c\r\nRS+ $G open.c\r\n");
  reader.send("PUB c 0\r\n\r\nPUB open.c 0\r\n\r\n");
  EXPECT_EQ(peer.take(), "RMSG $G open.c 0\r\n\r\n");
}

}  // namespace
}  // namespace wirebird::broker
