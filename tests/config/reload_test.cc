// What a reload does with each option: it changes, or refuses the reload by its name.
#include "control/config/reload.hh"

#include "control/config/effective.hh"
#include "tests/config/samples.hh"

#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::config {
namespace {

TEST(reload, applies_or_refuses_each_changed_option) {
  const options now = options_of("");
  for (const sample& one : all_samples()) {
    if (one.option == "ignore_unsupported") continue;  // only reading a file uses it
    const options next = options_of(one.file);
    ASSERT_NE(effective(now), effective(next)) << one.option << " has no effect";
    const reload_plan plan = plan_reload(now, next);
    EXPECT_TRUE(!plan.refusal.empty() || !plan.changes.empty())
        << "a reload takes another " << one.option << " without a word and goes on with the old";
  }
}

TEST(reload, of_the_same_configuration_changes_nothing) {
  for (const sample& one : all_samples()) {
    const reload_plan plan = plan_reload(options_of(one.file), options_of(one.file));
    EXPECT_EQ(plan.refusal, "") << one.option;
    EXPECT_EQ(plan.changes, std::vector<std::string>()) << one.option;
  }
}

TEST(reload, changes_the_networks_of_pages_and_refuses_another_way_to_reach_control) {
  const options now = options_of("monitor_allow: [10.0.0.0/8]");
  const reload_plan plan =
      plan_reload(now, options_of("monitor_allow: [127.0.0.1, 192.0.2.0/24]\ncapture_dir: folder"));
  EXPECT_EQ(plan.refusal, "");
  EXPECT_EQ(plan.changes,
            (std::vector<std::string>{"Reloaded: monitor_allow = [127.0.0.1 192.0.2.0/24]",
                                      "Reloaded: capture_dir = folder"}));
  for (const std::string line : {"control: external", "control_link: link",
                                 "control_socket: socket", "control_listen: \"127.0.0.1:5001\""})
    EXPECT_TRUE(plan_reload(now, options_of("monitor_allow: [10.0.0.0/8]\n" + line))
                    .refusal.starts_with("config reload not supported for " +
                                         line.substr(0, line.find(':')) + ": "))
        << line;
}

TEST(reload, follows_the_rule_in_the_row_of_a_nested_field) {
  const auto refusal = [](const std::string& field) {
    const std::string start = "jetstream: true, mqtt {port: 1883\n";
    return plan_reload(options_of(start + "}"), options_of(start + field + "}")).refusal;
  };
  EXPECT_EQ(refusal("proxy_protocol: true"),
            "config reload not supported for MQTT proxy_protocol: old=false, new=true");
  EXPECT_EQ(refusal("js_domain: hub"),
            "config reload not supported for MQTT js_domain: old=, new=hub");
  EXPECT_EQ(refusal("proxy_protocol: false, ack_wait: 5"), "");
}

}  // namespace
}  // namespace wirebird::config
