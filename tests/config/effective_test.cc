// What `--effective` prints is a configuration file again.
#include "control/config/effective.hh"

#include "tests/config/samples.hh"

#include <string>

#include <gtest/gtest.h>

namespace wirebird::config {
namespace {

TEST(effective, printed_options_give_the_same_options_when_read_again) {
  for (const sample& one : all_samples()) {
    const std::string printed = effective(options_of(one.file));
    EXPECT_EQ(effective(options_of(printed)), printed) << one.option;
  }
}

TEST(effective, values_without_a_limit_survive) {
  for (const std::string file :
       {"", "max_connections: -1\nmax_payload: -1\nmax_subs: 0", "port: -1\nhttp: \"[::1]:-1\"",
        "authorization {token: t, permissions: {publish: x}}",
        "authorization {user: a, password: b}", "dataplane {workers: auto}",
        "dataplane {workers: 3, cores: any}", "trace: true\ntrace_verbose: false"}) {
    const std::string printed = effective(options_of(file));
    EXPECT_EQ(effective(options_of(printed)), printed) << file;
  }
}

TEST(effective, variables_stand_for_secrets) {
  const std::string printed =
      effective(options_of("authorization {users: [{user: a, password: canary}]}"));
  EXPECT_EQ(printed.find("canary"), std::string::npos);
  EXPECT_NE(printed.find("password: $PASSWORD_1\n"), std::string::npos) << printed;
  EXPECT_EQ(options_of(printed).authorization.users.front().password.reveal(), "secret");
}

}  // namespace
}  // namespace wirebird::config
