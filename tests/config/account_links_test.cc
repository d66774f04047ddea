// Exports and imports between accounts: what the reader makes of them, cycles, and reloads.
#include "control/config/file/file_reader.hh"
#include "control/config/reload.hh"
#include "control/config/resolve.hh"
#include "dataplane/accounts/account.hh"
#include "dataplane/auth/authenticator.hh"
#include "tests/config/samples.hh"

#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace wirebird::config {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

resolved resolved_text(const std::string& file) {
  sources one_file;
  one_file.open = [&file](const std::string&) { return file; };
  return resolve(read_configuration("f", one_file).content);
}

struct service_link {
  std::string local;
  std::string subject;
};

/// Each account imports one service from the next, and the last one from the first.
std::vector<std::string> errors_of_ring(const std::vector<service_link>& links) {
  std::string file = "accounts {\n";
  for (std::size_t i = 0; i < links.size(); ++i)
    file += "A" + std::to_string(i) +
            " {exports: [{service: \">\"}], imports: [{service: " + "{account: A" +
            std::to_string((i + 1) % links.size()) + ", subject: \"" + links[i].subject +
            "\"}, to: \"" + links[i].local + "\"}]}\n";
  return resolved_text(file + "}").errors;
}

TEST(account_links, cycles_are_found_through_renamed_subjects) {
  EXPECT_THAT(errors_of_ring({{"a", "b"}, {"b", "c"}, {"c", "a"}}),
              ElementsAre("f:2:43: Error adding service import \"b\": import forms a cycle"));
  EXPECT_THAT(errors_of_ring({{"a.$2.$1", "b.*.*"}, {"b.1.*", "c.*"}, {"c.>", "a.2.>"}}),
              ElementsAre(HasSubstr("import forms a cycle")));
}

TEST(account_links, a_ring_of_accounts_that_no_subject_can_follow_is_accepted) {
  EXPECT_THAT(errors_of_ring({{"a", "y"}, {"x", "a"}}), IsEmpty());
  EXPECT_THAT(errors_of_ring({{"a", "a"}, {"*", "*"}, {"b", "b"}, {"*", "*"}}), IsEmpty());
}

TEST(account_links, the_search_for_cycles_has_a_bounded_depth) {
  std::vector<service_link> chain(1000, {"a", "a"});
  chain.back() = {"a", "end"};
  EXPECT_THAT(errors_of_ring(chain), IsEmpty());
  chain.insert(chain.begin(), 100, {"a", "a"});
  EXPECT_THAT(errors_of_ring(chain), ElementsAre(HasSubstr("search cycle depth exhausted")));
}

TEST(account_links, ignore_unsupported_turns_errors_into_warnings) {
  const char* const cycle =
      "exports: [{service: a}], imports: [{service: {account: B, subject: a}}]}\n"
      "B {exports: [{service: a}], imports: [{service: {account: A, subject: a}}]";
  for (const std::string faulty :
       {"exports: 5", "exports: [{stream: a, colour: red}]", "exports: [{stream: \"a..b\"}]",
        "exports: [{stream: a, accounts: [NONE]}]", "imports: [{stream: {account: A}}]",
        "imports: [{stream: {account: NONE, subject: a}}]", "mappings {a: 5}", "nkey: x",
        "limits {colour: red}", cycle}) {
    const std::string file = "accounts {A {users: [{user: a, password: a}], " + faulty + "}}\n";
    const std::vector<std::string> errors = resolved_text(file).errors;
    ASSERT_EQ(errors.size(), 1U) << faulty;
    const resolved read = resolved_text(file + "ignore_unsupported: true");
    EXPECT_THAT(read.errors, IsEmpty()) << faulty;
    EXPECT_THAT(read.run.notes, ElementsAre(HasSubstr(errors[0] + "; ignoring ")));
    EXPECT_THAT(read.run.accounts.at(0)->service_imports, IsEmpty());
  }
  EXPECT_THAT(resolved_text("mappings {a: 5}\nignore_unsupported: true").errors, IsEmpty());
  EXPECT_EQ(resolved_text("accounts {A {users: 5}}\nignore_unsupported: true").errors.size(), 1U);
}

TEST(account_links, an_ignored_export_opens_no_access) {
  for (const std::string faulty : {"accounts: [NONE]", "accounts: B"}) {
    const resolved read = resolved_text(R"(ignore_unsupported: true
      accounts {
        A {exports: [{stream: ">"}, {stream: secret, )" +
                                        faulty + R"(}]}
        B {exports: [{stream: news}]}
        C {imports: [{stream: {account: A, subject: secret}}
                     {stream: {account: B, subject: news}}]}})");
    EXPECT_THAT(read.errors, IsEmpty());
    EXPECT_THAT(read.run.accounts.at(0)->stream_exports, IsEmpty());
    ASSERT_EQ(read.run.accounts.at(2)->stream_imports.size(), 1U);
    EXPECT_EQ(read.run.accounts.at(2)->stream_imports[0].account, "B");
  }
}

TEST(account_links, a_wrong_rate_limit_or_policy_is_refused_with_its_cause) {
  for (const auto& [option, cause] : std::vector<std::pair<std::string, std::string>>{
           {"rate_limit: 5", "needs to be a block"},
           {"rate_limit {msgs_per_sec: 0}", "msgs_per_sec needs to be a whole number above 0"},
           {"rate_limit {bytes_per_sec: 1.5}", "bytes_per_sec needs to be a whole number"},
           {"rate_limit {messages: 5}", "unknown field \"messages\""},
           {"slow_consumer: drop", "drop_newest, drop_oldest or keep_last"},
           {"slow_consumer {max_pending: 5}", "drop_newest, drop_oldest or keep_last"},
           {"slow_consumer {policy: keep_last, max_pending: -1}", "above 0"},
           {"slow_consumer {policy: disconnect, max_pending: 5}", "takes no max_pending"},
           {"slow_consumer {policy: keep_last, interval: 1s}", "interval needs subjects"},
           {"slow_consumer {policy: keep_last, subjects: a}", "subjects needs an interval"},
           {"slow_consumer {policy: drop_oldest, interval: 1s, subjects: a}", "policy keep_last"},
           {"slow_consumer {policy: keep_last, interval: 100, subjects: a}", "such as 100ms"},
           {"slow_consumer {policy: keep_last, interval: 1s, subjects: a..b}", "invalid subject"},
           {"slow_consumer {policy: keep_last, max_unsent: 8}", "from 1KB to 1GB"},
           {"slow_consumer {policy: keep_last, max_unsent: '8KB'}", "8KB, without quotes"},
           {"slow_consumer {policy: keep_last, max_pending: '2MB'}", "2MB, without quotes"},
           {"rate_limit {msgs_per_sec: '5000'}", "without quotes"},
           {"slow_consumer {policy: keep_last, interval: 5m, subjects: a}", "\"5m\" in quotes"},
           {"slow_consumer {policy: disconnect, max_unsent: 8KB}", "needs a policy that drops"},
           {"slow_consumer {policy: disconnect, report_loss: true}", "needs a policy that drops"}})
    for (const std::string& file : {option, "accounts {A {" + option + "}}",
                                    "authorization {users: [{user: a, " + option + "}]}"})
      EXPECT_THAT(resolved_text(file).errors, ElementsAre(HasSubstr(cause))) << file;
}

TEST(account_links, a_space_in_the_subjects_of_an_interval_is_a_warning_in_a_valid_file) {
  const std::string front = "slow_consumer {policy: keep_last, interval: 1s, subjects: ";
  const auto read = resolved_text(front + "[\"a.b\", \"px.> fx.>\"]}");
  EXPECT_THAT(read.errors, ElementsAre());
  EXPECT_THAT(read.run.notes,
              ElementsAre(HasSubstr("\"px.> fx.>\", which matches no message because it contains "
                                    "a space")));
  EXPECT_THAT(resolved_text(front + "[\"px.>\", \"fx.>\"]}").run.notes, ElementsAre());
}

TEST(account_links, a_variable_named_rate_limit_limits_only_where_it_is_used) {
  const options read = options_of(R"(RATE_LIMIT = {msgs_per_sec: 5}
    authorization {users: [{user: a, rate_limit: $RATE_LIMIT}
                           {user: b, rate_limit: $RATE_LIMIT}]})");
  EXPECT_THAT(read.accounts, IsEmpty());
  const std::vector<auth::user>& users = read.authorization.users;
  EXPECT_EQ(users.at(0).flow.rate.messages_per_second(), 5U);
  EXPECT_NE(users.at(0).flow.rate.messages, users.at(1).flow.rate.messages);
}

TEST(account_links, prefix_and_to_become_transforms_in_both_directions) {
  const options read = options_of(R"(accounts {
    A {imports: [{stream: {account: S, subject: "feed.>"}, prefix: "$1"}
                 {stream: {account: S, subject: "ev.*.*"}, to: "e.$2.$1"}
                 {service: {account: S, subject: "who.A.>"}, to: "who.>"}
                 {service: {account: S, subject: "who.A.x"}, to: "any.>"}]}
    S {exports: [{stream: ">"}, {service: "who.*.>", account_token_position: 2}]}})");
  const accounts::account& importer = *read.accounts.at(0);
  EXPECT_EQ(importer.stream_imports.at(0).to_importer.apply("feed.x.y"), "$1.feed.x.y");
  EXPECT_EQ(importer.stream_imports.at(1).local(), "e.*.*");
  EXPECT_EQ(importer.stream_imports.at(1).to_exporter.apply("e.b.*"), "ev.*.b");
  EXPECT_EQ(importer.service_imports.at(0).to_exporter.apply("who.x.y"), "who.A.x.y");
  EXPECT_EQ(importer.service_imports.at(1).to_exporter.apply("any.1.2"), "who.A.x");
}

TEST(account_links, subjects_that_would_break_a_protocol_line_are_refused) {
  for (const std::string renaming : {"to: \"a b\"", "prefix: \"a\\r\\n\"", "to: \"a.*\""})
    EXPECT_THAT(resolved_text("accounts {A {exports: [{stream: s}], imports: [{stream: {account: "
                              "A, subject: s}, " +
                              renaming + "}]}}")
                    .errors,
                ElementsAre(HasSubstr("Error adding stream import \"s\"")));
  EXPECT_THAT(resolved_text("cluster {port: 1}\naccounts {\"a b\" {users: [{user: u}]}}").conflicts,
              ElementsAre(HasSubstr("white space")));
}

TEST(account_links, latency_tracking_needs_a_system_account) {
  EXPECT_THAT(resolved_text("accounts {A {users: [{user: u}], exports: [{service: a, latency: r}]}}"
                            "\nno_system_account: true")
                  .conflicts,
              ElementsAre(HasSubstr("system account not setup")));
}

TEST(account_links, a_reload_reports_changed_mappings_and_limits) {
  for (const auto& [before, after] :
       {std::pair{"mappings {a: b}", "mappings {a: c}"}, std::pair{"mappings {a: b}", ""},
        std::pair{"accounts {A {}}", "accounts {A {limits {max_conn: 1}}}"}}) {
    const reload_plan plan = plan_reload(options_of(before), options_of(after));
    EXPECT_EQ(plan.refusal, "");
    EXPECT_THAT(plan.changes, ElementsAre("Reloaded: accounts"));
    EXPECT_THAT(plan_reload(options_of(before), options_of(before)).changes, IsEmpty());
  }
}

TEST(account_links, an_nkey_user_of_an_account_can_be_the_no_auth_user) {
  const std::string key = "UDXU4RCSJNZOIQHZNWXHXORDPRTGNJAHAHFRGZNEEJCPQTT2M7NLCNF4";
  const resolved read =
      resolved_text("accounts {A {users: [{nkey: " + key + "}]}}\nno_auth_user: " + key);
  ASSERT_THAT(read.conflicts, IsEmpty());
  const auth::authenticator judge(std::make_shared<const auth::rules>(read.run.authorization), 1);
  const auth::login_answer guest = judge.judge({});
  ASSERT_NE(guest.user, nullptr);
  EXPECT_EQ(guest.user->account, "A");
}

}  // namespace
}  // namespace wirebird::config
