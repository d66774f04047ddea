// Configured options reach the brokers.
#include "control/server/broker_rules.hh"

#include <chrono>

#include <gtest/gtest.h>

namespace wirebird::agent {
namespace {

TEST(broker_rules, options_of_a_cluster_reach_the_routes) {
  config::options options;
  options.cluster.user = "u";
  options.cluster.auth_timeout = std::chrono::seconds(7);
  options.cluster.user_timeout = std::chrono::seconds(5);
  options.cluster.imports.allow = {{"a", ""}};
  options.cluster.exports.deny = {{"b", ""}};
  options.system_account = "SYS";
  const broker::options rules = rules_of(options);
  EXPECT_TRUE(rules.route.login_required);
  EXPECT_EQ(rules.route.login_timeout, std::chrono::seconds(7));
  EXPECT_EQ(rules.route.user_timeout, std::chrono::seconds(5));
  EXPECT_EQ(rules.route.imports, options.cluster.imports);
  EXPECT_EQ(rules.route.exports, options.cluster.exports);
  EXPECT_EQ(rules.account_table->system_name(), "SYS");
}

TEST(broker_rules, users_of_the_system_account_alone_ask_no_client_for_connect) {
  config::options options;
  options.authorization.users.emplace_back().account = "$SYS";
  EXPECT_FALSE(rules_of(options).login.without_connect);
  options.authorization.admits_anonymous = true;
  EXPECT_TRUE(rules_of(options).login.without_connect);
}

}  // namespace
}  // namespace wirebird::agent
