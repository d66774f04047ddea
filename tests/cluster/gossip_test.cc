// How nodes learn of each other, and clients of nodes.
#include "tests/cluster/route_test.hh"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::cluster_tests {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class gossip : public route_test {
 protected:
  [[nodiscard]] std::string own_url() {
    return "\"" + server().host() + ":" + std::to_string(server().port()) + "\"";
  }
  static std::string urls(const std::string& list) { return ",\"connect_urls\":[" + list + "]"; }
};

TEST_P(gossip, newcomer_is_announced_to_the_other_peers) {
  start();
  route_peer first = join();
  route_peer second = join({.id = "NSECOND",
                            .name = "second",
                            .port = 4711,
                            .in_info = R"(,"nonce":"abc","export":{"allow":["ex.>"]})"});
  const std::string told = first.skip_to("INFO {\"server_id\":\"NSECOND\"");
  EXPECT_THAT(told, HasSubstr("\"ip\":\"nats-route://" + own_host() + ":4711/\""));
  EXPECT_THAT(told, HasSubstr("\"allow\":[\"ex.\\u003e\"]"));
  EXPECT_THAT(told, Not(HasSubstr("nonce")));
  EXPECT_TRUE(told.ends_with("}\r\n")) << told;
}

TEST_P(gossip, announced_server_is_dialled) {
  const route_listener newcomer;
  start();
  route_peer peer = join();
  const std::string url =
      "nats-route://" + own_host() + ":" + std::to_string(newcomer.port()) + "/";
  peer.send(
      peer_identity{.id = "NNEW", .name = "new", .in_info = ",\"ip\":\"" + url + "\""}.info());
  route_peer dialled = newcomer.accept();
  EXPECT_THAT(dialled.next(), StartsWith("CONNECT {"));
  dialled.send(peer_identity{.id = "NNEW", .name = "new"}.info());
  apply(dialled, "");
}

TEST_P(gossip, clients_learn_the_urls_of_peers_that_join_and_leave) {
  start();
  raw_client told = client();
  raw_client untold = client(R"({"verbose":false})");
  EXPECT_THAT(told.info(), Not(HasSubstr("connect_urls")));
  {
    route_peer peer = join({.in_info = urls("\"10.1.1.1:4222\"")});
    const std::string both = told.read_through("\r\n");
    EXPECT_THAT(both, StartsWith("INFO {"));
    EXPECT_THAT(both, HasSubstr("\"connect_urls\":[" + own_url() + ",\"10.1.1.1:4222\"]"));
    EXPECT_TRUE(both.ends_with("} \r\n")) << both;
    EXPECT_THAT(client().info(), HasSubstr("10.1.1.1:4222"));
    peer.reset();
  }
  // An empty list would leave the URL with the client's library.
  EXPECT_THAT(told.read_through("\r\n"), HasSubstr("\"connect_urls\":[" + own_url() + "]"));
  EXPECT_EQ(ask(untold, ""), "");
}

TEST_P(gossip, client_that_has_not_pinged_learns_the_urls_after_its_first_pong) {
  start();
  raw_client late(server().host(), server().port(), support::pings::shown);
  route_peer peer = join({.in_info = urls("\"10.1.1.1:4222\"")});
  EXPECT_EQ(late.connect(R"({"verbose":false,"protocol":1})"), "PONG\r\n");
  // If the server has not applied the peer's INFO yet, the URL follows in a second INFO.
  std::string infos = late.read_through("\r\n");
  if (infos.find("10.1.1.1:4222") == std::string::npos) infos += late.read_through("\r\n");
  EXPECT_THAT(infos, HasSubstr("10.1.1.1:4222"));
}

TEST_P(gossip, urls_of_a_lame_duck_are_withdrawn) {
  start();
  raw_client told = client();
  const peer_identity peer_of{.in_info = urls("\"10.1.1.1:4222\"")};
  route_peer peer = join(peer_of);
  EXPECT_THAT(told.read_through("\r\n"), HasSubstr("10.1.1.1:4222"));
  peer.send(peer_identity{.in_info = urls("\"10.1.1.1:4222\"") + ",\"ldm\":true"}.info());
  EXPECT_THAT(told.read_through("\r\n"), Not(HasSubstr("10.1.1.1")));
}

TEST_P(gossip, nothing_is_advertised_where_the_cluster_does_not_advertise) {
  start({.name = "n1", .in_cluster = "no_advertise: true"});
  raw_client told = client();
  EXPECT_THAT(dial().next(), Not(HasSubstr("connect_urls")));
  route_peer peer = join({.in_info = urls("\"10.1.1.1:4222\"")});
  EXPECT_EQ(ask(told, ""), "");
}

TEST_P(gossip, client_advertise_is_what_others_learn) {
  start({.name = "n1", .in_file = "client_advertise: \"192.0.2.9:4333\"\n"});
  EXPECT_THAT(dial().next(), HasSubstr(R"("connect_urls":["192.0.2.9:4333"])"));
  EXPECT_THAT(client().info(), HasSubstr(R"("host":"192.0.2.9","port":4333)"));
}

TEST_P(gossip, peers_of_a_lame_duck_are_told) {
  start({.name = "n1", .in_file = "lame_duck_duration: \"30s\"\nlame_duck_grace_period: \"1s\"\n"});
  raw_client told = client();
  route_peer peer = join({.in_info = urls("\"10.1.1.1:4222\"")});
  EXPECT_THAT(told.read_through("\r\n"), HasSubstr("10.1.1.1:4222"));
  server().command("ldm");
  while (peer.skip_to("INFO {").find("\"ldm\":true") == std::string::npos) {
  }
  const std::string move = told.read_through("\r\n");
  EXPECT_THAT(move, HasSubstr(R"("connect_urls":["10.1.1.1:4222"])"));
  EXPECT_THAT(move, HasSubstr("\"ldm\":true"));
  EXPECT_EQ(told.read_until_closed(), "");
  EXPECT_EQ(server().wait(), (exit_status{.code = 0, .signal = 0}));
}

WIREBIRD_ON_NODES(gossip);

}  // namespace
}  // namespace wirebird::cluster_tests
