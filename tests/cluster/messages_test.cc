// Messages between nodes: one copy a route, queue groups, one hop, headers.
#include "tests/cluster/route_test.hh"

#include <map>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::cluster_tests {
namespace {

using testing::AnyOf;

class routed_messages : public route_test {
 protected:
  /// The peer gets `operation` next, after what this client has published.
  void expect_next(route_peer& peer, const std::string& operation) {
    EXPECT_EQ(peer.skip_to("RMSG"), operation);
  }
};

TEST_P(routed_messages, peer_gets_one_copy_with_the_chosen_queue_groups) {
  start();
  route_peer peer = join();
  raw_client publisher = client();
  apply(peer, "RS+ $G foo\r\nRS+ $G *\r\n");
  ask(publisher, "PUB foo 2\r\nhi\r\nPUB foo re 0\r\n\r\n");
  EXPECT_EQ(peer.skip_to("RMSG"), "RMSG $G foo 2\r\nhi\r\n");
  EXPECT_EQ(peer.next(), "RMSG $G foo re 0\r\n\r\n");
  apply(peer, "RS+ $G foo bar 1\r\nRS+ $G * bar 3\r\n");
  ask(publisher, "PUB foo 2\r\nhi\r\n");
  EXPECT_EQ(peer.next(), "RMSG $G foo | bar 2\r\nhi\r\n");
  apply(peer, "RS+ $G foo baz 1\r\n");
  ask(publisher, "PUB foo re 2\r\nhi\r\n");
  EXPECT_THAT(peer.next(), AnyOf("RMSG $G foo + re bar baz 2\r\nhi\r\n",
                                 "RMSG $G foo + re baz bar 2\r\nhi\r\n"));
}

TEST_P(routed_messages, only_the_named_groups_and_plain_subscribers_get_a_message) {
  start();
  route_peer peer = join();
  raw_client subscriber = client();
  ask(subscriber, "SUB foo 1\r\nSUB foo bar 2\r\nSUB foo bar 3\r\nSUB foo baz 4\r\n");
  peer.send(
      "RMSG $G foo 1\r\na\r\nRMSG $G foo | baz none 1\r\nb\r\nRMSG $G foo + re bar baz 1\r\nc\r\n");
  peer.send("RMSG $G end 0\r\n\r\n");
  std::map<std::string, int> got;
  for (int i = 0; i < 6; ++i) {
    std::string line = subscriber.read_through("\r\n");
    line += subscriber.read_through("\r\n");
    ++got[line];
  }
  EXPECT_EQ(got["MSG foo 1 1\r\na\r\n"], 1);
  EXPECT_EQ(got["MSG foo 1 1\r\nb\r\n"], 1);
  EXPECT_EQ(got["MSG foo 4 1\r\nb\r\n"], 1);
  EXPECT_EQ(got["MSG foo 1 re 1\r\nc\r\n"], 1);
  EXPECT_EQ(got["MSG foo 2 re 1\r\nc\r\n"] + got["MSG foo 3 re 1\r\nc\r\n"], 1);
  EXPECT_EQ(got["MSG foo 4 re 1\r\nc\r\n"], 1);
  EXPECT_EQ(ask(subscriber, ""), "");
}

TEST_P(routed_messages, a_hundred_groups_are_delivered_from_one_line) {
  start();
  route_peer peer = join();
  raw_client subscriber = client();
  std::string subscribe;
  std::string groups;
  for (int i = 0; i < 100; ++i) {
    const std::string number = std::to_string(i);
    subscribe += "SUB foo group" + number + " " + number + "\r\n";
    groups += " group" + number;
  }
  ask(subscriber, subscribe);
  peer.send("RMSG $G foo |" + groups + " 2\r\nok\r\n");
  std::set<std::string> sids;
  for (int i = 0; i < 100; ++i) {
    const std::string message = subscriber.read_through("\r\nok\r\n");
    EXPECT_TRUE(sids.insert(message).second) << message;
  }
}

TEST_P(routed_messages, message_for_a_vanished_queue_member_goes_back_once) {
  start();
  route_peer peer = join();
  apply(peer, "RS+ $G wq Q 1\r\n");
  peer.send("RMSG $G wq | Q 1\r\ny\r\n");
  // To a nats-server a group that is named twice is the same.
  const std::string name = GetParam() == transport::oracle ? "Q" : "Q Q";
  EXPECT_EQ(peer.skip_to("RMSG"), "RMSG $G wq | " + name + " 1\r\ny\r\n");
}

TEST_P(routed_messages, message_from_a_route_goes_to_clients_only) {
  start();
  route_peer peer = join();
  route_peer other = join({.id = "NOTHER", .name = "other"});
  apply(peer, "RS+ $G foo\r\n");
  apply(other, "RS+ $G >\r\n");
  raw_client subscriber = client();
  ask(subscriber, "SUB foo 1\r\n");
  peer.send("RMSG $G foo 2\r\nhi\r\n");
  EXPECT_EQ(subscriber.read_through("hi\r\n"), "MSG foo 1 2\r\nhi\r\n");
  flush(subscriber, peer);
  flush(subscriber, other);
  for (route_peer* each : {&peer, &other})
    for (const std::string& operation : each->unread())
      EXPECT_FALSE(operation.starts_with("RMSG")) << operation;
}

TEST_P(routed_messages, headers_are_removed_for_a_peer_without_them) {
  start();
  route_peer old = join({.id = "NOLD", .name = "old", .headers = false});
  route_peer peer = join();
  apply(old, "RS+ $G hh\r\nRS+ $G hh bar 1\r\n");
  apply(peer, "RS+ $G hh\r\n");
  raw_client publisher = client();
  ask(publisher,
      "HPUB hh re 12 14\r\nNATS/1.0\r\n\r\nok\r\nHPUB hh 12 14\r\nNATS/1.0\r\n\r\nok\r\n");
  EXPECT_EQ(old.skip_to("RMSG"), "RMSG $G hh + re bar 2\r\nok\r\n");
  EXPECT_EQ(old.next(), "RMSG $G hh | bar 2\r\nok\r\n");
  EXPECT_EQ(peer.skip_to("HMSG"), "HMSG $G hh re 12 14\r\nNATS/1.0\r\n\r\nok\r\n");
  EXPECT_EQ(peer.next(), "HMSG $G hh 12 14\r\nNATS/1.0\r\n\r\nok\r\n");
}

TEST_P(routed_messages, headers_from_a_peer_reach_clients) {
  start();
  route_peer peer = join();
  raw_client subscriber = client();
  raw_client plain = client(R"({"verbose":false})");
  ask(subscriber, "SUB a 1\r\n");
  ask(plain, "SUB a q 2\r\n");
  peer.send("HMSG $G a + re q 12 14\r\nNATS/1.0\r\n\r\nhi\r\n");
  EXPECT_EQ(subscriber.read_through("hi\r\n"), "HMSG a 1 re 12 14\r\nNATS/1.0\r\n\r\nhi\r\n");
  EXPECT_EQ(plain.read_through("hi\r\n"), "MSG a 2 re 2\r\nhi\r\n");
}

// A peer with leaf nodes names their cluster in LS+ and LMSG where the node announces `lnoc`.
TEST_P(routed_messages, interest_and_messages_of_leaf_clusters_count) {
  start();
  EXPECT_NE(dial().next().find("\"lnoc\":true"), std::string::npos);
  route_peer peer = join({.in_info = ",\"lnoc\":true", .in_connect = ",\"lnoc\":true"});
  raw_client subscriber = client();
  ask(subscriber, "SUB foo 1\r\nSUB foo bar 2\r\n");
  peer.send("LMSG ln1 $G foo 0 2\r\nok\r\nLMSG ln1 $G foo + reply bar baz 0 2\r\nok\r\n");
  EXPECT_EQ(subscriber.read_through("ok\r\n"), "MSG foo 1 2\r\nok\r\n");
  static_cast<void>(subscriber.read_through("ok\r\n"));
  static_cast<void>(subscriber.read_through("ok\r\n"));
  apply(peer, "LS+ ln1 $G leaf\r\n");
  ask(subscriber, "PUB leaf 2\r\nhi\r\n");
  EXPECT_EQ(peer.skip_to("RMSG"), "RMSG $G leaf 2\r\nhi\r\n");
}

TEST_P(routed_messages, subscription_counts_before_the_message_that_follows_it) {
  start();
  route_peer peer = join();
  raw_client requester = client();
  requester.send("SUB inbox.1 1\r\nPUB mark.none 0\r\n\r\n");
  apply(peer, "RS+ $G svc\r\n");
  for (int i = 2; i < 50; ++i) {
    const std::string inbox = "inbox." + std::to_string(i);
    requester.send("SUB " + inbox + " " + std::to_string(i) + "\r\nPUB svc " + inbox +
                   " 0\r\n\r\n");
    EXPECT_EQ(peer.skip_to("RS+ $G " + inbox), "RS+ $G " + inbox + "\r\n");
    EXPECT_EQ(peer.next(), "RMSG $G svc " + inbox + " 0\r\n\r\n");
    peer.send("RMSG $G " + inbox + " 2\r\nok\r\n");
    EXPECT_EQ(requester.read_through("ok\r\n"),
              "MSG " + inbox + " " + std::to_string(i) + " 2\r\nok\r\n");
  }
}

WIREBIRD_ON_NODES(routed_messages);

}  // namespace
}  // namespace wirebird::cluster_tests
