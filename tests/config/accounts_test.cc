// The system account, and one account with the users of all clients.
#include "control/config/command_line.hh"
#include "control/config/effective.hh"
#include "control/config/reload.hh"
#include "dataplane/auth/authenticator.hh"
#include "tests/config/samples.hh"

#include <memory>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::config {
namespace {

using testing::HasSubstr;

command read(const std::string& file) {
  const std::array words{"wirebird", "-c", "f"};
  sources one_file;
  one_file.open = [&file](const std::string&) { return file; };
  one_file.environment = [](const std::string&) { return std::nullopt; };
  return read_command_line(static_cast<int>(words.size()), words.data(), one_file);
}

const std::string system_user = "accounts { $SYS { users: [{user: s, password: s}] } }\n";

TEST(accounts, users_of_the_system_account_alone_leave_the_server_open) {
  const command result = read(system_user);
  ASSERT_TRUE(result.run) << result.error;
  const auth::rules& rules = result.run->authorization;
  EXPECT_TRUE(rules.is_open());
  ASSERT_EQ(rules.users.size(), 1U);
  EXPECT_EQ(rules.users.front().account, "$SYS");
  const auth::authenticator judge(std::make_shared<const auth::rules>(rules), 1);
  auth::login_question asked;
  const auth::login_answer anonymous = judge.judge(asked);
  ASSERT_NE(anonymous.user, nullptr);
  EXPECT_EQ(anonymous.user->account, "");
  EXPECT_FALSE(anonymous.user->may);
  asked.said.user = "s";
  asked.said.password = auth::secret("s");
  const auth::login_answer system = judge.judge(asked);
  ASSERT_NE(system.user, nullptr);
  EXPECT_EQ(system.user->account, "$SYS");
  asked.said.user = "x";
  EXPECT_EQ(judge.judge(asked).user, nullptr);
}

TEST(accounts, options_about_other_logins_close_the_server) {
  for (const std::string more : {"authorization {users: [{user: a, password: b}]}",
                                 "authorization {timeout: 5}", "no_auth_user: s"})
    EXPECT_FALSE(read(system_user + more).run->authorization.is_open()) << more;
  EXPECT_FALSE(read("accounts { $SYS { users: [{user: s, password: s}] }, A {} }")
                   .run->authorization.is_open());
}

TEST(accounts, one_account_may_have_the_users_of_all_clients) {
  const command result = read(
      "accounts { SYS { users: [{user: s, password: s}] }, APP { default_permissions {publish: x}, "
      "users: [{user: a, password: a}] } }\nsystem_account: SYS");
  ASSERT_TRUE(result.run) << result.error;
  EXPECT_EQ(result.run->system_account, "SYS");
  ASSERT_EQ(result.run->authorization.users.size(), 2U);
  EXPECT_EQ(result.run->authorization.users.back().may->publish.allow.size(), 1U);
  EXPECT_FALSE(result.run->authorization.is_open());
}

TEST(accounts, reload_does_not_open_the_server_by_a_missing_block) {
  const options now = options_of(system_user + "authorization {users: [{user: a, password: b}]}");
  EXPECT_THAT(plan_reload(now, options_of(system_user)).refusal, HasSubstr("restart the server"));
}

}  // namespace
}  // namespace wirebird::config
