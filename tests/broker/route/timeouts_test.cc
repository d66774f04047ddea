// When a route or a client counts as dead or as slow.
#include "tests/broker/route/route_peers.hh"

#include <algorithm>
#include <string>

#include <gtest/gtest.h>

namespace wirebird::broker {
namespace {

class dead_peer : public route {
 protected:
  void apply() { around.broker_->apply(rules, around.identity, false, around.now); }
  /// Publishes to `work` every second. returns: the time until the peer is closed; 600 s at most.
  duration lifetime_of(client& peer, std::string_view says = {}) {
    client writer = around.connect_quiet();
    const instant begin = around.now;
    while (peer.is_open() && around.now - begin < 600s) {
      writer.send("PUB work 0\r\n\r\n");
      peer.send(says);
      around.advance(1s);
    }
    return around.now - begin;
  }
  client join_with_interest() {
    client peer = join();
    peer.send("RS+ $G work\r\n");
    return peer;
  }
  options& rules = around.options_.rules;
};

TEST_F(dead_peer, client_that_only_gets_messages_is_closed) {
  rules.route.timeouts = {5s, 1, 1s};
  apply();
  client reader = around.connect_quiet();
  reader.send("SUB work 1\r\n");
  EXPECT_EQ(lifetime_of(reader), 243s);
  EXPECT_EQ(around.counts().stale_connections.value(), 1U);
}

TEST_F(dead_peer, route_is_closed_after_two_pings_30_seconds_apart) {
  client peer = join_with_interest();
  EXPECT_EQ(lifetime_of(peer), 62s);
  EXPECT_EQ(around.counts().route_stale_connections.value(), 1U);
}

TEST_F(dead_peer, route_that_sends_but_never_answers_is_closed) {
  client peer = join_with_interest();
  EXPECT_EQ(lifetime_of(peer, "RMSG $G other 0\r\n\r\nPING\r\n"), 62s);
}

TEST_F(dead_peer, route_that_answers_stays) {
  client peer = join_with_interest();
  EXPECT_EQ(lifetime_of(peer, "PONG\r\n"), 600s);
}

TEST_F(dead_peer, reloaded_options_of_the_cluster_apply_to_an_open_route) {
  client peer = join_with_interest();
  rules.route.timeouts = {.ping_interval = 5s, .ping_max = 4};
  apply();
  EXPECT_EQ(lifetime_of(peer), 22s);
}

TEST_F(dead_peer, route_has_its_own_write_deadline) {
  rules.route.timeouts.write_deadline = 2500ms;
  apply();
  client peer = join_with_interest();
  peer.on_wire().stalled = true;
  EXPECT_EQ(lifetime_of(peer), 3s);
  EXPECT_EQ(around.events.last_slow.deadline, 2500ms);
}

TEST_F(dead_peer, first_list_of_interest_may_exceed_max_pending) {
  rules.max_pending = 8192;
  apply();
  client reader = around.connect_quiet();
  for (int i = 0; i < 2000; ++i)
    reader.send("SUB " + std::string(200, 's') + std::to_string(i) + " " + std::to_string(i) +
                "\r\n");
  client peer{around, accept_route(around)};
  peer.send("INFO {\"server_id\":\"PEER\"}\r\n");
  static_cast<void>(peer.take());
  peer.on_wire().stalled = true;
  control.register_all();
  for (int i = 0; i < 1000; ++i) {
    around.settle();
    peer.on_wire().read(1000);
  }
  EXPECT_TRUE(peer.is_open());
  EXPECT_EQ(std::ranges::count(peer.take(), '\n'), 2000);
}

}  // namespace
}  // namespace wirebird::broker
