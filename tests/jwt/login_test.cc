#include "control/jwt/permissions.hh"
#include "control/jwt/time_windows.hh"
#include "dataplane/auth/permission.hh"

#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::jwt {
namespace {

constexpr std::int32_t hour = 3600;
constexpr unix_seconds summer_time_ends = 1'729'990'800;  // in Berlin, 03:00 became 02:00
constexpr unix_seconds utc_midnight = summer_time_ends - hour;

unix_seconds end_of(std::vector<auth::time_window> windows, const char* zone, unix_seconds now) {
  auth::user_restrictions restrictions;
  restrictions.times = std::move(windows);
  restrictions.time_zone = zone;
  return end_of_time_window(restrictions, now).value_or(-1);
}

TEST(time_windows, may_cross_midnight) {
  const auth::time_window night{22 * hour, 6 * hour};
  EXPECT_EQ(end_of({night}, "UTC", utc_midnight - hour), utc_midnight + 6 * hour);
  EXPECT_EQ(end_of({night}, "UTC", utc_midnight + hour), utc_midnight + 6 * hour);
  EXPECT_EQ(end_of({night}, "UTC", utc_midnight + 6 * hour), -1);
  EXPECT_EQ(end_of({night, {0, 7 * hour}}, "UTC", utc_midnight), utc_midnight + 7 * hour);
  EXPECT_EQ(end_of({{hour, hour}}, "UTC", utc_midnight + hour), -1);
}

TEST(time_windows, follow_daylight_saving_time) {
  EXPECT_EQ(end_of({{0, 4 * hour}}, "Europe/Berlin", summer_time_ends - hour),
            summer_time_ends + 2 * hour);
  const auth::time_window until_half_past_two{0, 2 * hour + 1800};
  EXPECT_EQ(end_of({until_half_past_two}, "Europe/Berlin", summer_time_ends + 60),
            summer_time_ends + 1800);
}

TEST(time_windows, zone_must_be_an_installed_one) {
  for (const char* const name : {"Europe", "/etc/localtime", "Europe//Berlin", "../zoneinfo/UTC"})
    EXPECT_EQ(end_of({}, name, 0), -1) << name;
}

result<auth::permission_lists> expanded(const auth::permission_lists& lists, const char* name) {
  user_claims user;
  user.name = name;
  user.tags = {"team:x"};
  return expand_templates(lists, user, {});
}

TEST(templates, value_cannot_name_a_queue_group_or_hold_another_template) {
  auth::permission_lists lists;
  lists.subscribe_allow = {"{{name()}}.own", "work {{tag(team)}}"};
  EXPECT_EQ(expanded(lists, "secret q")->subscribe_allow, std::vector<std::string>{"work x"});
  EXPECT_EQ(expanded(lists, "{{tag(team)}}")->subscribe_allow.at(0), "{{tag(team)}}.own");
  lists.subscribe_deny = {"{{name()}}"};
  EXPECT_FALSE(expanded(lists, "secret q"));
}

TEST(templates, substituted_text_never_becomes_the_literal_token) {
  const auto admits = [](const char* rule, const char* name, const char* subject) {
    auth::permission_lists lists;
    lists.subscribe_allow = {rule};
    return auth::may_subscribe(*permissions_of(*expanded(lists, name)), subject, "q") ==
           auth::subscribe_verdict::allowed;
  };
  for (const auto& [rule, name] : {std::pair{"a.{{name()}}.{literal}", "{literal}"},
                                   {"{{name()}}.{literal} q", "a.{literal}"},
                                   {"a.{lit{{name()}}.{literal}", "eral}"},
                                   {"a.{lit{{name()}}eral}.{literal}", ""}}) {
    EXPECT_TRUE(admits(rule, name, "a.{literal}.b")) << rule;
    EXPECT_FALSE(admits(rule, name, "a.other.b")) << rule;
    EXPECT_FALSE(admits(rule, name, "a.{literal}.*")) << rule;
  }
}

TEST(templates, expansion_is_limited_in_bytes) {
  auth::permission_lists lists;
  lists.publish_allow.assign(3000, "{{name()}}");
  EXPECT_TRUE(expanded(lists, "short"));
  EXPECT_EQ(expanded(lists, std::string(2000, 'x').c_str()).error_or(""),
            "the templates expand to too much text");
}

}  // namespace
}  // namespace wirebird::jwt
