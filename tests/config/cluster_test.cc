// Options of the block `cluster` and their flags.
#include "control/config/command_line.hh"
#include "control/config/effective.hh"
#include "tests/config/samples.hh"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::config {
namespace {

command read_cluster(const std::string& file, std::vector<const char*> words) {
  words.insert(words.begin(), {"wirebird", "-c", "f"});
  sources one_file;
  one_file.open = [&file](const std::string&) { return file; };
  one_file.environment = [](const std::string&) { return std::nullopt; };
  return read_command_line(static_cast<int>(words.size()), words.data(), one_file);
}

// The file that nats-server's official container image starts with.
TEST(cluster_options, configuration_of_the_official_image_starts_a_cluster) {
  const command result = read_cluster(
      "port: 4222\nmonitor_port: 8222\n\ncluster {\n  port: 6222\n\n  authorization {\n"
      "    user: ruser\n    password: T0pS3cr3t\n    timeout: 2\n  }\n\n  routes = []\n}\n",
      {});
  ASSERT_TRUE(result.run) << result.error;
  EXPECT_EQ(result.error, "");
  const cluster_options& cluster = result.run->cluster;
  EXPECT_EQ(cluster.host, "0.0.0.0");
  EXPECT_EQ(cluster.port, 6222);
  EXPECT_EQ(cluster.user, "ruser");
  EXPECT_EQ(cluster.password.reveal(), "T0pS3cr3t");
  EXPECT_EQ(cluster.auth_timeout, std::chrono::seconds(2));
  EXPECT_TRUE(cluster.routes.empty());
}

// Today's Helm charts write them, and such a server has one connection to a peer that lacks them.
TEST(cluster_options, options_of_newer_servers_are_accepted_with_a_note) {
  const options run = options_of(
      "cluster { name: c, port: 6222, pool_size: 3, accounts: [\"A\"], write_timeout: close }");
  EXPECT_EQ(run.notes.size(), 2U);
  EXPECT_EQ(run.cluster.port, 6222);
}

TEST(cluster_options, route_url_gives_host_port_and_credentials) {
  const options run = options_of(
      "cluster { routes: [\"nats-route://u:p%40@[::1]:6222\", \"nats://a.example:5\", \"x\"] }");
  ASSERT_EQ(run.cluster.routes.size(), 3U);
  const route_url& one = run.cluster.routes[0];
  EXPECT_EQ(one.host, "::1");
  EXPECT_EQ(one.port, 6222);
  EXPECT_EQ(one.user, "u");
  EXPECT_EQ(one.password.reveal(), "p@");
  EXPECT_EQ(one.text, "nats-route://[::1]:6222");
  EXPECT_EQ(run.cluster.routes[1].text, "nats://a.example:5");
  EXPECT_EQ(run.cluster.routes[2].port, 0);
  const std::string printed = effective(run);
  EXPECT_EQ(printed.find("p%40"), std::string::npos);
  EXPECT_NE(printed.find("[$ROUTE_1, \"nats://a.example:5\", \"x\"]"), std::string::npos)
      << printed;
}

TEST(cluster_options, error_names_the_position_of_a_url_and_no_part_of_it) {
  for (const std::string url : {"nats://u:Qw/Qw@a:1", "nats://u:77/Qw@a:1", "nats://Qw#Qw@a:1",
                                "nats://u:Qw^@a:1", "nats://u:%Qw@a:1", "u:Qw@a:1", "Qw@a:1"}) {
    const std::string list = "[\"nats://b:1\",\n\"" + url + "\"]";
    const std::string flag = "nats://b:1," + url;
    const std::string second_line = "f:2:2: error parsing ";
    for (const auto& [read, wanted] : std::vector<std::pair<command, std::string>>{
             {read_cluster("cluster { routes: " + list + " }", {}), second_line + "route url 2: "},
             {read_cluster("gateway { name: a, gateways: [{name: b, urls: " + list + "}] }", {}),
              second_line + "gateway url 2: "},
             {read_cluster("leafnodes { remotes: [{urls: " + list + "}] }", {}),
              second_line + "leafnode url 2: "},
             {read_cluster("", {"--routes", flag.c_str()}), "route url 2: "},
             {read_cluster("", {"--cluster", url.c_str()}), "cluster url: "}}) {
      EXPECT_TRUE(read.error.contains(wanted)) << read.error;
      EXPECT_FALSE(read.error.contains("Qw") || read.error.contains("u:77")) << read.error;
    }
  }
}

TEST(cluster_options, flags_replace_the_listener_with_its_user_and_the_routes) {
  const std::string file =
      "cluster { port: 1, authorization {user: a, password: b}, routes: [\"nats://a:1\"] }";
  const command other = read_cluster(file, {"--cluster", "nats://h:2", "--routes", "nats://b:1"});
  ASSERT_TRUE(other.run) << other.error;
  EXPECT_EQ(other.run->cluster.port, 2);
  EXPECT_EQ(other.run->cluster.user, "");
  ASSERT_EQ(other.run->cluster.routes.size(), 1U);
  EXPECT_EQ(other.run->cluster.routes.front().host, "b");
  EXPECT_FALSE(read_cluster(file, {"--cluster", ""}).run->cluster.port);
}

TEST(cluster_options, tls_on_routes_needs_a_certificate) {
  EXPECT_NE(read_cluster("cluster { port: 1, tls {} }", {}).error.find("missing 'cert_file'"),
            std::string::npos);
}

}  // namespace
}  // namespace wirebird::config
