#include "protocol/route/connect.hh"
#include "protocol/route/info.hh"
#include "protocol/route/leaf.hh"
#include "protocol/route/wirebird_peer.hh"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::protocol {
namespace {

TEST(route_info, has_the_bytes_of_nats_server) {
  route_info info;
  info.server_id = "NDN7";
  info.server_name = "B";
  info.version = "2.9.10";
  info.proto = 2;
  info.go = "go1.19.8";
  info.host = "127.0.0.1";
  info.port = 5911;
  info.headers = true;
  info.max_payload = 1048576;
  info.nonce = "6ajK8n7rmAdFqFY";
  info.cluster = "c1";
  info.connect_urls = {"127.0.0.1:5910"};
  info.lnoc = true;
  EXPECT_EQ(info_line(info),
            "INFO {\"server_id\":\"NDN7\",\"server_name\":\"B\",\"version\":\"2.9.10\",\"proto\":2,"
            "\"go\":\"go1.19.8\",\"host\":\"127.0.0.1\",\"port\":5911,\"headers\":true,"
            "\"max_payload\":1048576,\"nonce\":\"6ajK8n7rmAdFqFY\",\"cluster\":\"c1\","
            "\"connect_urls\":[\"127.0.0.1:5910\"],\"lnoc\":true} \r\n");
  info.ip = "nats-route://127.0.0.1:5911/";
  info.cluster_dynamic = true;
  EXPECT_EQ(gossip_line(info),
            "INFO {\"server_id\":\"NDN7\",\"server_name\":\"B\",\"version\":\"2.9.10\",\"proto\":2,"
            "\"go\":\"go1.19.8\",\"host\":\"127.0.0.1\",\"port\":5911,\"headers\":true,"
            "\"max_payload\":1048576,\"ip\":\"nats-route://127.0.0.1:5911/\",\"cluster\":\"c1\","
            "\"cluster_dynamic\":true,\"connect_urls\":[\"127.0.0.1:5910\"],\"lnoc\":true}\r\n");
}

TEST(route_info, what_is_written_can_be_read) {
  route_info info;
  info.server_id = "A";
  info.server_name = "a \"b\" <c>";
  info.git_commit = "1234567";
  info.port = 65535;
  info.auth_required = info.tls_required = info.tls_verify = true;
  info.jetstream = info.cluster_dynamic = info.ldm = info.lnoc = true;
  info.max_payload = -1;
  info.domain = "d";
  info.connect_urls = {"a:1", "[::1]:2"};
  info.ws_connect_urls = {"b:3"};
  info.import_rules = {{"foo", "bar.>"}, {"bar.secret"}};
  info.export_rules = {{}, {"x"}};
  const std::string json = to_json(info);
  EXPECT_NE(json.find("\"import\":{\"allow\":[\"foo\",\"bar.\\u003e\"],\"deny\":[\"bar.secret\"]},"
                      "\"export\":{\"deny\":[\"x\"]}"),
            std::string::npos)
      << json;
  route_info read;
  ASSERT_TRUE(read_info(json, read));
  EXPECT_EQ(to_json(read), json);
  EXPECT_EQ(read.import_rules, info.import_rules);
  EXPECT_EQ(read.export_rules, info.export_rules);
}

TEST(route_info, a_server_id_alone_is_enough) {
  route_info info;
  info.cluster = "left over from another one";
  ASSERT_TRUE(read_info(R"({"server_id":"X1"})", info));
  EXPECT_EQ(info.server_id, "X1");
  EXPECT_EQ(info.cluster, "");
  EXPECT_FALSE(info.headers);
  EXPECT_EQ(info.proto, 0);
}

TEST(route_info, reads_what_newer_servers_add) {
  route_info info;
  ASSERT_TRUE(read_info(
      R"({"server_id":"X","proto":3,"compression":"accept","route_pool_size":3,"lnocu":true,)"
      R"("route_pool_idx":0,"route_account":"$SYS","gossip_mode":1,"api_lvl":2,"x":{"a":[1]}})",
      info));
  EXPECT_EQ(info.route_account, "$SYS");
  EXPECT_EQ(info.route_pool_size, 3);
}

TEST(route_info, refuses_wrong_types_and_ranges) {
  for (const std::string_view json :
       {"", "x", "[]", R"({"port":65536})", R"({"proto":"2"})", R"({"import":[]})",
        R"({"import":"foo"})", R"({"import":{"allow":"foo"}})", R"({"import":{"allow":[{}]}})",
        R"({"export":{"deny":{}}})", R"({"route_account":1})"}) {
    route_info info;
    EXPECT_FALSE(read_info(json, info)) << json;
  }
}

TEST(route_info, the_inside_of_rules_is_not_the_outside) {
  route_info info;
  ASSERT_TRUE(read_info(
      R"({"import":{"port":"x","allow":["a",null],"more":{"deny":["no"]}},"allow":7,"port":1,)"
      R"("export":null})",
      info));
  EXPECT_EQ(info.import_rules.allow, (std::vector<std::string>{"a", ""}));
  EXPECT_TRUE(info.import_rules.deny.empty());
  EXPECT_TRUE(info.export_rules.empty());
  EXPECT_EQ(info.port, 1);
}

TEST(route_connect, has_the_bytes_of_nats_server) {
  route_connect connect;
  connect.headers = true;
  connect.name = "NDN7";
  connect.cluster = "c1";
  connect.lnoc = true;
  EXPECT_EQ(connect_line(connect),
            "CONNECT {\"echo\":true,\"verbose\":false,\"pedantic\":false,\"tls_required\":false,"
            "\"headers\":true,\"name\":\"NDN7\",\"cluster\":\"c1\",\"lnoc\":true}\r\n");
}

TEST(route_connect, what_is_written_can_be_read) {
  route_connect connect;
  connect.echo = false;
  connect.user = "u";
  connect.pass = "p";
  connect.cluster_dynamic = true;
  route_connect read;
  ASSERT_TRUE(read_connect(to_json(connect), read));
  EXPECT_EQ(to_json(read), to_json(connect));
  EXPECT_EQ(read.pass, "p");
  ASSERT_TRUE(read_connect(R"({"lang":"go","gateway":"GW","account":"A"})", read));
  EXPECT_EQ(read.lang, "go");
  EXPECT_EQ(read.gateway, "GW");
  EXPECT_EQ(read.account, "A");
  EXPECT_EQ(read.user, "");
  EXPECT_TRUE(read.echo);
  EXPECT_FALSE(read_connect(R"({"echo":1})", read));
}

TEST(wirebird_peer, is_recognised_by_the_keys_that_this_server_sends) {
  EXPECT_TRUE(is_wirebird_greeting(with_wirebird_keys(R"({"a":1})")));
  for (const char* const greeting : {R"({"version":"2.15.1"})", R"({"wirebird":"0.8.0"})", "{"})
    EXPECT_FALSE(is_wirebird_greeting(greeting)) << greeting;
}

TEST(wirebird_peer, gets_each_key_that_the_last_release_reads) {
  using testing::HasSubstr;
  for (const std::string ability : {"groups", "subgroups", "second_copies", "counts_passes"})
    EXPECT_THAT(with_wirebird_keys(R"({"a":1})"), HasSubstr("\"wirebird_" + ability + "\":true"));
  EXPECT_THAT(to_json(flow_offer{}),
              HasSubstr(R"("counts_passes":true,"shares_connections":true)"));
  leaf_info confirmation;
  confirmation.connect_info = true;
  for (const std::string& greeting : {to_json(confirmation), to_json(leaf_connect{})})
    EXPECT_THAT(greeting, HasSubstr(R"("wirebird_checks_envelopes":true)"));
}

}  // namespace
}  // namespace wirebird::protocol
