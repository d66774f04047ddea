#include "control/registry/types.hh"

#include "control/registry/registry.hh"
#include "protocol/credentials/secret_file.hh"

#include <fstream>

#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

TEST(server_entry, survives_a_registry) {
  const server_entry one{"ID", "a \"b\"", "[::1]:1", "a:2", "", "0.1", {"x", "y"}};
  EXPECT_EQ(server_entry::parse(one.to_json()), one);
  for (const char* strange : {"", "[]", "null", "{\"id\": 5}", "{\"id\": \"a\""})
    EXPECT_EQ(server_entry::parse(strange).id, "") << strange;
}

TEST(discovery_settings, own_addresses_are_those_that_others_reach) {
  discovery_settings made = discovery_settings::parse(
      R"({"server_id":"ID","cluster_host":"0.0.0.0","cluster_port":6222,"http_port":8222,)"
      R"("discovery_client_host":"10.0.0.9","discovery_client_port":4222,)"
      R"("discovery_hosts":["10.0.0.1","10.0.0.2"],"discovery_ttl":5000000000,)"
      R"("discovery_etcd":["http://10.0.0.3:2379"]})");
  EXPECT_EQ(made.ttl, std::chrono::seconds(5));
  EXPECT_EQ(made.etcd, (std::vector<http_endpoint>{{{"10.0.0.3", 2379}, false}}));
  const server_entry seen = complete_entry(made, "10.0.0.2");
  EXPECT_EQ(seen.route, "10.0.0.2:6222") << "the address that the registry sees";
  EXPECT_EQ(seen.client, "10.0.0.9:4222") << "the configured one";
  EXPECT_EQ(complete_entry(made, "127.0.0.1").monitor, "10.0.0.1:8222");
  made.own_hosts.clear();
  EXPECT_EQ(complete_entry(made, "127.0.0.1").route, "127.0.0.1:6222");
}

TEST(discovery_settings, advertised_route_counts) {
  const auto route_of = [](const std::string& advertised) {
    return discovery_settings::parse(
               R"({"cluster_host":"","cluster_port":6222,"cluster_advertise":")" + advertised +
               "\"}")
        .self.route;
  };
  EXPECT_EQ(route_of("a:5"), "a:5");
  EXPECT_EQ(route_of("a"), "a:6222");
  EXPECT_EQ(route_of(""), ":6222");
}

TEST(secret, missing_file_is_named) {
  try {
    static_cast<void>(read_secret("/nowhere/secret"));
    FAIL();
  } catch (const std::exception& failure) {
    EXPECT_NE(std::string(failure.what()).find("/nowhere/secret: no such file"), std::string::npos)
        << failure.what();
  }
}

}  // namespace
}  // namespace wirebird::control
