// Configurations that start with a warning about access.
#include "control/config/access/warnings.hh"
#include "control/config/effective.hh"
#include "tests/config/samples.hh"

#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::config {
namespace {

/// Each row is a part of a file and the end of its only warning; an empty end stands for none.
void expect_warnings(const std::string& common,
                     const std::vector<std::pair<std::string, std::string>>& rows) {
  for (const auto& [part, warning] : rows) {
    const std::vector<std::string> found = access_warnings(options_of(common + part));
    if (warning.empty()) {
      EXPECT_THAT(found, testing::IsEmpty()) << part;
    } else {
      EXPECT_THAT(found, testing::ElementsAre(testing::EndsWith(warning))) << part;
    }
  }
}

TEST(access_warnings, listener_lacks_the_tls_of_clients) {
  const std::string plain = "tls {cert_file: a, key_file: b}\n";
  const std::string mutual = "tls {cert_file: a, key_file: b, verify: true}\n";
  for (const std::string block : {"leafnodes {port: 1\n", "websocket {port: 1, no_tls: true\n",
                                  "jetstream: true\nmqtt {port: 1\n"})
    expect_warnings(mutual + block, {{"}", "requires no TLS, no certificate"},
                                     {plain + "}", "requires no certificate"},
                                     {mutual + "}", ""}});
  for (const std::string block : {"cluster {port: 1\n", "gateway {name: a, port: 1\n"})
    expect_warnings(mutual + block, {{"}", "requires no TLS, no certificate"}, {plain + "}", ""}});
  const std::string pin = '"' + std::string(64, 'a') + '"';
  expect_warnings("tls {cert_file: a, key_file: b, verify: true, pinned_certs: [" + pin + "]}\n",
                  {{"leafnodes {port: 1\n" + mutual + "}", "requires no pinned key"},
                   {"allow_non_tls: true\nleafnodes {port: 1}", ""}});
}

TEST(access_warnings, listener_lacks_the_login_of_clients) {
  expect_warnings("authorization {users: [{user: a, password: b}]}\n",
                  {{"cluster {port: 1, allow_networks: '10.0.0.1'}", ""},
                   {"cluster {port: 1, authorization {user: r, password: r}}", ""},
                   {"cluster {port: 1, tls {cert_file: a, key_file: b}}", ""},
                   {"leafnodes {port: 1}", ""},
                   {"websocket {port: 1, no_tls: true}", ""},
                   {"websocket {port: 1, no_tls: true, no_auth_user: a}", "requires no login"},
                   {"jetstream: true\nmqtt {port: 1, no_auth_user: a}", "requires no login"},
                   {"services {gateway: \"127.0.0.1:1\", user: a}", "requires no login"},
                   {"no_auth_user: a\ncluster {port: 1}", "requires no login"}});
  expect_warnings("", {{"cluster {port: 1}\nleafnodes {port: 2}", ""}});
}

TEST(access_warnings, name_the_option_that_a_file_may_need) {
  const std::string by_name = "allow_users_without_password: true";
  expect_warnings("", {{"authorization {user: a}", by_name},
                       {"leafnodes {port: 1, authorization {user: a}}", by_name},
                       {"websocket {port: 1, no_tls: true, authorization {user: a}}", by_name}});
  expect_warnings("authorization {users: [{user: a}]}\n",
                  {{"", by_name},
                   {by_name, "can log in"},
                   {"tls {cert_file: a, key_file: b, verify_and_map: true}", ""},
                   {"no_auth_user: a\nleafnodes {port: 1}", "allow_no_auth_user: true }"},
                   {"no_auth_user: a\nleafnodes {port: 1, allow_no_auth_user: true}", ""}});
  expect_warnings(
      "authorization {user: a, password: b, permissions {publish: up}}\njetstream: true\n",
      {{"leafnodes {port: 1}", ""},
       {"leafnodes {port: 1}\nmqtt {port: 2}", "allow_mqtt_subjects: true }"},
       {"leafnodes {port: 1, allow_mqtt_subjects: true}\nmqtt {port: 2}", ""}});
}

TEST(access_warnings, invalid_domain_of_a_server_without_jetstream_is_ignored) {
  const options invalid = options_of("jetstream {enabled: false, domain: \"a.b\"}");
  EXPECT_EQ(invalid.jetstream.domain, "");
  EXPECT_THAT(invalid.notes, testing::ElementsAre(testing::HasSubstr("not a valid name")));
  const options valid = options_of(effective(options_of("jetstream {enabled: false, domain: a}")));
  EXPECT_EQ(valid.jetstream.domain, "a");
  EXPECT_FALSE(valid.jetstream.is_on);
}

TEST(access_warnings, literal_token_is_plain_text) {
  const std::string end = "only in a client's subscribe allow list";
  expect_warnings("authorization {users: [{user: a, password: b, permissions: ",
                  {{"{subscribe: 'a.{literal}'}}]}", ""},
                   {"{publish: 'a.x{literal}'}}]}", ""},
                   {"{publish: 'a.{literal}'}}]}", end},
                   {"{subscribe: 'a.{literal}'}}]}, leafnodes {port: 1}", end}});
  expect_warnings("", {{"cluster {port: 1, permissions {export: '{literal}'}}", end}});
}

/// returns: the second word of each warning, which names a port.
std::string open_ports(const std::string& file) {
  std::string names;
  for (const std::string& each : deployment_warnings(options_of(file)))
    names += each.substr(4, each.find(' ', 4) - 3);
  return names;
}

TEST(access_warnings, port_is_open_to_the_network_without_a_login) {
  const std::string guest = "no_auth_user: a, authorization {users: [{user: a, password: a";
  const std::string tls = "tls {cert_file: a, key_file: b";
  for (const std::string& file :
       {std::string(), std::string("host: 192.0.2.1"), std::string("host: \"::\""),
        std::string("host: nats.example"), tls + "}", tls + ", verify: true}, allow_non_tls: true",
        guest + "}]}", std::string("accounts {$SYS {users: [{user: s, password: s}]}}")})
    EXPECT_EQ(open_ports(file), "client ") << file;
  for (const std::string& file :
       {std::string("host: 127.0.0.2"), std::string("host: \"::1\""),
        std::string("host: localhost"), std::string("authorization {token: t}"),
        tls + ", verify: true}", guest + ", permissions: {publish: a}}]}"})
    EXPECT_EQ(open_ports(file), "") << file;
  const std::string others =
      "host: 127.0.0.1, websocket {port: 1, no_tls: true}, leafnodes {port: 2}, cluster {port: 3}\n"
      "gateway {name: a, port: 4}, mqtt {port: 5}\n";
  EXPECT_EQ(open_ports(others), "websocket leafnodes cluster gateway mqtt ");
  EXPECT_EQ(open_ports(others + "authorization {token: t}"), "cluster gateway ");
}

TEST(access_warnings, restricted_port_without_a_login_is_named_with_its_networks) {
  const auto warnings_for = [](const std::string& file) {
    return deployment_warnings(options_of(file));
  };
  const auto only = [](const char* text) { return testing::ElementsAre(testing::HasSubstr(text)); };
  EXPECT_THAT(warnings_for("allow_networks: ['10.0.0.0/8', '::1']"),
              only("client port on 0.0.0.0 admits 10.0.0.0/8, ::1 without a login"));
  EXPECT_THAT(warnings_for("host: localhost, cluster {port: 1, allow_networks: '10.0.0.1'}"),
              only("cluster port on 0.0.0.0 admits 10.0.0.1 without a login"));
  EXPECT_THAT(warnings_for("allow_networks: ['127.0.0.1/1']"), only("admits 127.0.0.1/1"));
  EXPECT_THAT(warnings_for("allow_networks: ['0.0.0.0/0', '::/0']"), only("open to the network"));
  EXPECT_THAT(warnings_for("allow_networks: ['127.0.0.0/8', '::1']"), testing::IsEmpty());
}

}  // namespace
}  // namespace wirebird::config
