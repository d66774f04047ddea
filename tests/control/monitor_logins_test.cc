#include "control/daemon/monitor/logins.hh"
#include "protocol/base64.hh"
#include "protocol/credentials/password_hash.hh"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

/// returns: the number of guesses that the address has at this time.
int use_up_guesses(guess_limit& limit, const std::string& address, std::chrono::seconds time = {}) {
  const auto now = guess_limit::clock::time_point(std::chrono::hours(1) + time);
  int made = 0;
  for (; made < 1000 && limit.allows(address, now); ++made) limit.charge(address, now);
  return made;
}

TEST(guess_limit, returns_guesses_to_each_address_over_time) {
  guess_limit limit;
  EXPECT_EQ(use_up_guesses(limit, "192.0.2.1"), 10);
  EXPECT_EQ(use_up_guesses(limit, "::ffff:192.0.2.1"), 0);
  EXPECT_EQ(use_up_guesses(limit, "192.0.2.2"), 10);
  EXPECT_EQ(use_up_guesses(limit, "192.0.2.1", std::chrono::seconds(13)), 2);
  EXPECT_EQ(use_up_guesses(limit, "192.0.2.1", std::chrono::hours(9)), 10);
}

TEST(guess_limit, limits_an_ipv6_network_but_not_for_one_address) {
  guess_limit limit;
  int made = 0;
  for (int host = 0; host < 50; ++host)
    made += use_up_guesses(limit, "2001:db8::" + std::to_string(host));
  EXPECT_EQ(made, 100);
  for (int second = 0; second < 1000; ++second)
    use_up_guesses(limit, "2001:db8:1::1", std::chrono::seconds(second));
  EXPECT_EQ(use_up_guesses(limit, "2001:db8:1::2", std::chrono::seconds(999)), 10);
}

TEST(guess_limit, still_limits_a_new_address_when_its_table_is_full) {
  guess_limit limit;
  for (std::size_t i = 0; i < guess_limit::sources_max; ++i)
    use_up_guesses(limit, "10.0." + std::to_string(i / 256) + "." + std::to_string(i % 256));
  EXPECT_EQ(use_up_guesses(limit, "192.0.2.1"), 10);
}

struct hashed_monitor_login : testing::Test {
  hashed_monitor_login() {
    logins.configure({"ann:$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW",
                      ":" + protocol::salted_digest("salt", "token")},
                     "salt");
  }
  void send(const std::string& login, const char* address = "192.0.2.1") {
    logins.check(address, "Basic " + protocol::to_base64(login),
                 [this](login_state state) { results.push_back(state); });
  }
  void run_jobs() {
    for (; !jobs.empty(); jobs.pop_front()) jobs.front()();
  }

  std::deque<std::function<void()>> jobs;
  std::vector<login_state> results;
  std::vector<std::string> warnings;
  monitor_logins logins{[this](const auto& work, const auto& done) {
                          jobs.insert(jobs.end(), {work, done});
                        },
                        [this](const std::string& line) { warnings.push_back(line); }};
};

TEST_F(hashed_monitor_login, is_hashed_once_for_many_requests) {
  for (int i = 0; i < 30; ++i) send("ann:U*U");
  EXPECT_TRUE(results.empty());
  run_jobs();
  send("ann:U*U");
  EXPECT_EQ(results, std::vector(31, login_state::accepted));
}

TEST_F(hashed_monitor_login, counts_guesses_that_wait_and_lets_known_logins_pass_them) {
  for (int i = 0; i < 10; ++i) send("user" + std::to_string(i) + ":U*U");
  send(":token");
  send(":token", "192.0.2.2");
  EXPECT_THAT(std::exchange(results, {}),
              testing::ElementsAre(login_state::throttled, login_state::accepted));
  run_jobs();
  EXPECT_EQ(results, std::vector(10, login_state::refused));
}

TEST_F(hashed_monitor_login, is_refused_if_a_reload_replaces_it_during_the_check) {
  send("ann:U*U");
  logins.configure({"ann:" + protocol::salted_digest("salt", "new")}, "salt");
  run_jobs();
  EXPECT_THAT(results, testing::ElementsAre(login_state::refused));
}

TEST_F(hashed_monitor_login, takes_a_repeated_wrong_login_for_one_guess) {
  for (int i = 0; i < 50; ++i) {
    send("ann:old");
    EXPECT_EQ(jobs.empty(), i > 0);
    run_jobs();
  }
  EXPECT_EQ(std::exchange(results, {}), std::vector(50, login_state::refused));
  send(":token");
  EXPECT_THAT(results, testing::ElementsAre(login_state::accepted));
  EXPECT_THAT(warnings,
              testing::ElementsAre(
                  "Monitoring login from 192.0.2.1 refused: wrong password of user \"ann\""));
}

TEST_F(hashed_monitor_login, does_not_reveal_an_earlier_wrong_login_to_a_throttled_address) {
  send("ann:old");
  run_jobs();
  for (int i = 0; i < 2 * guess_limit::burst; ++i) send("ann:guess" + std::to_string(i));
  results.clear();
  for (const char* login : {"ann:old", "ann:new", ":token"}) send(login);
  EXPECT_EQ(results, std::vector(3, login_state::throttled));
}

TEST_F(hashed_monitor_login, checks_a_wrong_login_again_after_a_reload) {
  const std::string hash = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";
  send("bob:U*U");
  run_jobs();
  logins.configure({"bob:" + hash}, "salt");
  send("bob:U*U");
  run_jobs();
  // This check uses the hash from before the reload.
  logins.configure({"cy:" + hash.substr(0, 59) + "A"}, "salt");
  send("cy:U*U");
  logins.configure({"cy:" + hash}, "salt");
  run_jobs();
  send("cy:U*U");
  run_jobs();
  EXPECT_THAT(results, testing::ElementsAre(login_state::refused, login_state::accepted,
                                            login_state::refused, login_state::accepted));
}

TEST_F(hashed_monitor_login, logs_few_lines_about_many_addresses_and_no_unknown_name) {
  logins.configure({":" + protocol::salted_digest("salt", "token")}, "salt");
  for (int i = 0; i < 200; ++i) send("secret:x", ("192.0.2." + std::to_string(i)).c_str());
  EXPECT_LT(warnings.size(), 20U);
  EXPECT_THAT(warnings, testing::Each(testing::EndsWith("refused: unknown user")));
}

TEST(monitor_secret, is_told_apart_from_a_hash_that_cannot_be_verified) {
  for (const char* hash :
       {"$apr1$Zl1Fh2xU$0123456789abcdefghijk.", "$apr1$cut", "{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=",
        "$1$salt$0123456789abcdefghijk/", "$6$rounds=5000$salt$0123456789abcdefghijklmnop",
        "$y$j9T$salt$0123456789abcdefghijklmnop", "$argon2id$v=19$m=1,t=2,p=1$c2FsdA$aGFzaA",
        "$P$B0123456789abcdefghijklmnopqrst", "{SSHA512}0123456789abcdefghijklmnop==",
        "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOe",
        "$2a$99$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW",
        "ann:$2y$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW",
        ":$2y$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW\n",
        "ann:$apr1$Zl1Fh2xU$0123456789abcdefghijk.", " $1$salt$0123456789abcdefghijk/\n",
        "$2$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW"})
    EXPECT_TRUE(protocol::is_unverifiable_hash(hash)) << hash;
  for (const char* usable :
       {"", "$", "secret", "$ecret$1", "$1$", "{braces}", "pa$$word", " ", "ann:", "ann:$ecret",
        "$0123456789abcdefghijklmnopqrstuvwxyz", "0123456789abcdef0123456789abcdef",
        "$2y$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW"})
    EXPECT_FALSE(protocol::is_unverifiable_hash(usable)) << usable;
}

}  // namespace
}  // namespace wirebird::control
