// A reload opens nothing because something is missing, and says what to write instead.
#include "control/config/command_line.hh"
#include "control/config/reload.hh"

#include <array>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::config {
namespace {

using testing::HasSubstr;

options started_options_of(const std::string& file) {
  const std::array words{"wirebird", "-c", "f"};
  const command read = read_command_line(
      static_cast<int>(words.size()), words.data(),
      {[&file](const std::string&) { return file; },
       [](const std::string&) -> std::optional<std::string> { return std::nullopt; }});
  EXPECT_TRUE(read.run) << file << read.error;
  return read.run.value_or(options());
}

std::string refusal(const std::string& now, const std::string& next) {
  return plan_reload(started_options_of(now), started_options_of(next)).refusal;
}

std::string user(const std::string& more) {
  return "authorization { users: [{user: a, password: p" + more + "}] }\n";
}

TEST(openness, the_need_to_log_in_does_not_vanish) {
  for (const char* guarded :
       {"authorization {token: t}", "authorization {user: a, password: b}",
        "authorization {users: [{user: a, password: b}]}",
        "authorization {users: [{nkey: UDXU4RCSJNZOIQHZNWXHXORDPRTGNJAHAHFRGZNEEJCPQTT2M7NLCNF4}]}",
        "authorization {users: [{user: a, password: b}]}, no_auth_user: a"}) {
    EXPECT_THAT(refusal(guarded, ""), testing::ContainsRegex("restart the server|NoAuthUser"))
        << guarded;
    EXPECT_EQ(refusal("", guarded).find("restart"), std::string::npos);
  }
  EXPECT_EQ(refusal("", ""), "");
  EXPECT_EQ(refusal("authorization {token: t}", "authorization {user: a, password: b}"), "");
}

TEST(openness, permissions_do_not_vanish_and_may_be_given_up_in_words) {
  struct row {
    const char* now;
    const char* next;
    const char* lost;
  };
  for (const row& one : {row{"{publish: x}", "", "publish: \">\""},
                         {"{publish: x}", "{}", "publish: \">\""},
                         {"{publish: {deny: x}}", "{publish: {}}", "publish: \">\""},
                         {"{subscribe: x}", "{publish: y}", "subscribe: \">\""},
                         {"{allow_responses: true}", "", "publish: \">\""},
                         {"{publish: x}", "{publish: \">\"}", nullptr},
                         {"{publish: x}", "{publish: y}", nullptr},
                         {"{publish: {deny: x}}", "{publish: {allow: \">\"}}", nullptr},
                         {"{publish: x}", "{allow_responses: true}", nullptr},
                         {"{publish: \">\"}", "", nullptr},
                         {"{}", "", nullptr}}) {
    const auto with = [](const std::string& permissions) {
      return permissions.empty() ? "" : ", permissions: " + permissions;
    };
    const std::string said = refusal(user(with(one.now)), user(with(one.next)));
    if (one.lost == nullptr)
      EXPECT_EQ(said, "") << one.now << one.next;
    else
      EXPECT_THAT(said, testing::AllOf(HasSubstr("user \"a\""), HasSubstr(one.lost)));
  }
  EXPECT_THAT(
      refusal("authorization {token: t, permissions: {publish: x}}", "authorization {token: t}"),
      HasSubstr("the token"));
  EXPECT_THAT(
      refusal("authorization {users: [{user: a, password: p}], default_permissions: {publish: x}}",
              user("")),
      HasSubstr("user \"a\""));
}

TEST(openness, kinds_of_connections_and_networks_do_not_vanish) {
  EXPECT_THAT(refusal(user(", allowed_connection_types: [MQTT]"), user("")),
              HasSubstr("allowed_connection_types: STANDARD"));
  EXPECT_EQ(refusal(user(", allowed_connection_types: [MQTT]"),
                    user(", allowed_connection_types: [STANDARD]")),
            "");
  const std::string pages = "http: 8222\n";
  EXPECT_THAT(refusal(pages + "monitor_allow: [10.0.0.0/8]", pages), HasSubstr("monitor_allow"));
}

TEST(openness, kinds_of_connections_do_not_vanish_on_any_listener) {
  struct row {
    std::string listeners;
    const char* now;
    const char* advice;  ///< null: the reload is accepted
  };
  const std::string devices = "server_name: s, jetstream: true, mqtt {port: 1}\n";
  const std::string leaves = "leafnodes {port: 2}\n";
  const std::string web = "websocket {port: 3, no_tls: true}\n";
  for (const row& one : {row{"", "STANDARD", nullptr},
                         {web, "STANDARD", "list the types"},
                         {devices, "STANDARD", "list the types"},
                         {leaves, "STANDARD", "list the types"},
                         {devices + leaves, "[STANDARD, MQTT, LEAFNODE]", nullptr},
                         {devices + web, "[STANDARD, WEBSOCKET, MQTT]", "list the types"},
                         {leaves + web, "[STANDARD, WEBSOCKET, LEAFNODE]", "list the types"},
                         {leaves + web, "[STANDARD, WEBSOCKET, LEAFNODE, LEAFNODE_WS]", nullptr},
                         {devices + leaves + web, "STANDARD", "restart the server"}}) {
    const std::string limited = user(std::string(", allowed_connection_types: ") + one.now);
    const std::string said = refusal(one.listeners + limited, one.listeners + user(""));
    if (one.advice == nullptr)
      EXPECT_EQ(said, "") << one.listeners << one.now;
    else
      EXPECT_THAT(said, HasSubstr(one.advice)) << one.listeners << one.now;
  }
}

}  // namespace
}  // namespace wirebird::config
