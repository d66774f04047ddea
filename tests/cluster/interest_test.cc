// What a node tells its peers about subscriptions, and what it makes of theirs.
#include "tests/cluster/route_test.hh"
#include "tests/support/no_responders.hh"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::cluster_tests {
namespace {

class interest : public route_test {
 protected:
  /// How a node that reads `operations` from a registered peer ends the route.
  std::string refusal(const std::string& operations) {
    route_peer peer = join({.id = "NBAD", .name = "bad"});
    peer.send(operations);
    return peer.last_words();
  }
};

TEST_P(interest, plain_subscriptions_are_announced_once) {
  start();
  route_peer peer = join();
  raw_client one = client();
  ask(one, "SUB foo 1\r\n");
  EXPECT_EQ(peer.skip_to("RS"), "RS+ $G foo\r\n");
  ask(one, "SUB foo 2\r\nSUB other 3\r\n");
  EXPECT_EQ(peer.next(), "RS+ $G other\r\n");
  ask(one, "UNSUB 1\r\nUNSUB 3\r\n");
  EXPECT_EQ(peer.next(), "RS- $G other\r\n");
  ask(one, "UNSUB 2\r\n");
  EXPECT_EQ(peer.next(), "RS- $G foo\r\n");
}

TEST_P(interest, queue_members_are_announced_with_their_number) {
  start();
  route_peer peer = join();
  raw_client one = client();
  ask(one, "SUB foo q 1\r\n");
  EXPECT_EQ(peer.skip_to("RS"), "RS+ $G foo q 1\r\n");
  ask(one, "SUB foo q 2\r\nSUB foo q 3\r\n");
  static_cast<void>(peer.skip_to("RS+ $G foo q 3\r\n"));
  ask(one, "UNSUB 1\r\n");
  EXPECT_EQ(peer.next(), "RS+ $G foo q 2\r\n");
  ask(one, "UNSUB 2\r\nUNSUB 3\r\n");
  EXPECT_EQ(peer.skip_to("RS-"), "RS- $G foo q\r\n");
}

TEST_P(interest, subscription_ends_with_its_maximum_or_its_client) {
  start();
  route_peer peer = join();
  {
    raw_client one = client();
    ask(one, "SUB once 1\r\nUNSUB 1 1\r\n");
    EXPECT_EQ(peer.skip_to("RS"), "RS+ $G once\r\n");
    ask(one, "PUB once 0\r\n\r\n");
    EXPECT_EQ(peer.next(), "RS- $G once\r\n");
    ask(one, "SUB stays 2\r\n");
    EXPECT_EQ(peer.next(), "RS+ $G stays\r\n");
  }
  EXPECT_EQ(peer.next(), "RS- $G stays\r\n");
}

TEST_P(interest, newcomer_gets_all_interest_of_clients_and_none_of_other_peers) {
  start();
  raw_client one = client();
  ask(one, "SUB a.> 1\r\nSUB b q 2\r\nSUB b q 3\r\nSUB last 4\r\n");
  route_peer other = join({.id = "NOTHER", .name = "other"});
  apply(other, "RS+ $G foreign\r\n");
  route_peer peer = dial();
  peer.greet({});
  // A node may announce twice what it tells while its own interest changes.
  std::set<std::string> lines;
  while (lines.size() < 3) lines.insert(peer.skip_to("RS"));
  EXPECT_EQ(lines,
            (std::set<std::string>{"RS+ $G a.>\r\n", "RS+ $G b q 2\r\n", "RS+ $G last\r\n"}));
  ask(one, "UNSUB 4\r\n");
  EXPECT_EQ(peer.skip_to("RS-"), "RS- $G last\r\n");
}

TEST_P(interest, malformed_lines_close_only_their_route) {
  start();
  route_peer peer = join();
  for (const char* line : {"RS+ $G\r\n", "RS+ $G foo q\r\n", "RS+ $G foo q 1 2\r\n", "RS- $G\r\n",
                           "RS- $G foo q 1\r\n", "RMSG $G foo\r\n", "RMSG $G foo x\r\n",
                           "RMSG $G foo -1\r\n", "RMSG $G foo a b 2\r\n", "HMSG $G foo 5 2\r\n",
                           "HMSG $G foo a b 5 2\r\n", "INFO {\r\n", "CONNECT {\r\n"})
    EXPECT_EQ(refusal(line), "") << line;
  const std::string unknown = "-ERR 'Unknown Protocol Operation'\r\n";
  for (const char* line : {"FOO\r\n", "MSG a 1 0\r\n\r\n", "RMSG $G foo 2\r\nabc\r\n"})
    EXPECT_EQ(refusal(line), unknown) << line;
  apply(peer, "");
}

TEST_P(interest, unusual_lines_keep_the_route) {
  start();
  route_peer peer = join();
  apply(peer,
        "rs+ $G lower\nRS-  $G unknown\r\nRS+ NONE foo\r\nRS- NONE foo\r\n+OK\r\nPONG\r\n"
        "RMSG NONE foo 2\r\nhi\r\nA+ $G\r\nA- $G\r\nRS+ $G " +
            std::string(7000, 'l') + "\r\n");
  raw_client publisher = client();
  ask(publisher, "PUB lower 1\r\nx\r\n");
  EXPECT_EQ(peer.skip_to("RMSG"), "RMSG $G lower 1\r\nx\r\n");
}

TEST_P(interest, interest_belongs_to_its_account_and_its_literal_text) {
  start();
  route_peer peer = join();
  apply(peer, "RS+ $G foo\r\nRS+ $G foo\r\nRS- NONE foo\r\n");
  raw_client publisher = client();
  ask(publisher, "PUB foo 1\r\na\r\n");
  EXPECT_EQ(peer.skip_to("RMSG"), "RMSG $G foo 1\r\na\r\n");
  apply(peer, "RS- $G foo\r\n");
  ask(publisher, "PUB foo 1\r\nb\r\n");
  flush(publisher, peer);
  EXPECT_TRUE(peer.unread().empty()) << peer.unread().front();
}

TEST_P(interest, interest_of_a_peer_ends_with_its_route) {
  start();
  raw_client requester = client();
  const std::string request = "PUB svc in 0\r\n\r\n";
  std::string no_responders = support::no_responders_for("svc", "in 1");
  if (GetParam() == transport::oracle) no_responders = support::without_503_subject(no_responders);
  EXPECT_EQ(ask(requester, "SUB in 1\r\n" + request), no_responders);
  {
    route_peer peer = join();
    apply(peer, "RS+ $G svc\r\n");
    EXPECT_EQ(ask(requester, request), "");
    peer.reset();
  }
  EXPECT_TRUE(eventually([&] { return ask(requester, request) == no_responders; }));
}

TEST_P(interest, denied_export_stays_here_whatever_the_peer_wants) {
  start({.name = "n1", .in_cluster = R"(permissions { export { deny: "a.secret" } })"});
  route_peer peer = join();
  apply(peer, "RS+ $G a.secret\r\nRS+ $G a.*\r\nRS+ $G a.> q 1\r\n");
  raw_client publisher = client();
  ask(publisher, "PUB a.secret 1\r\na\r\nPUB a.open 1\r\nb\r\n");
  EXPECT_EQ(peer.skip_to("RMSG"), "RMSG $G a.open | q 1\r\nb\r\n");
}

WIREBIRD_ON_NODES(interest);

}  // namespace
}  // namespace wirebird::cluster_tests
