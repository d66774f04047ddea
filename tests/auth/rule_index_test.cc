#include "dataplane/auth/rule_index.hh"

#include "dataplane/auth/permission.hh"
#include "dataplane/base/heap.hh"
#include "protocol/subject_sets.hh"

#include <random>

#include <gtest/gtest.h>

namespace wirebird::auth {
namespace {

using enum rule_relation;

/// Up to five tokens, of which `variety` are ordinary ones.
std::string random_subject(std::mt19937& random, std::size_t variety) {
  std::string text;
  for (auto left = 1 + random() % 5; left > 0; --left) {
    const auto drawn = random() % 12;
    text += drawn < 2                 ? "*"
            : drawn == 2              ? "{literal}"
            : drawn == 3 && left == 1 ? ">"
                                      : std::to_string(random() % variety);
    if (left > 1) text += '.';
  }
  return text;
}

bool is_related(rule_relation relation, std::string_view rule, std::string_view subject) {
  if (relation == matches) return protocol::matches(rule, subject);
  if (relation == overlaps) return protocol::overlap(rule, subject);
  if (relation == includes) return protocol::includes(rule, subject);
  std::string filled;
  auto given = protocol::tokens(subject).begin();
  for (const std::string_view token : protocol::tokens(rule)) {
    filled.append(token == literal_token && !protocol::has_wildcard(*given) ? *given : token) +=
        '.';
    ++given;
  }
  filled.pop_back();
  return protocol::includes(filled, subject);
}

TEST(rule_index, finds_what_a_pass_over_all_rules_finds) {
  std::mt19937 random(1);
  for (int round = 0; round < 100; ++round) {
    const std::size_t variety = 2 + random() % 30;
    const auto queue = [&] { return random() % 2 == 0 ? "" : random_subject(random, 6); };
    rule_index index;
    for (auto left = random() % 100; left > 0; --left)
      index.add({random_subject(random, variety), queue()});
    for (int i = 0; i < 200; ++i) {
      const auto relation = static_cast<rule_relation>(i % 4);
      const std::string subject = random_subject(random, variety) + (i % 40 == 0 ? "." : "");
      const std::string group = queue() + (i % 7 == 0 ? "." : i % 11 == 0 ? "..1" : "");
      unsigned kinds = 0;
      for (const subject_rule& each : index.rules()) {
        if (!is_related(relation, each.subject, subject)) continue;
        kinds |= each.queue.empty() ? without_queue : with_any_queue;
        if (!each.queue.empty() && matches_queue(each.queue, group)) kinds |= with_this_queue;
      }
      ASSERT_EQ(index.find(relation, subject, group, 0).kinds, kinds)
          << round << " " << i << ": " << subject << " " << group;
    }
  }
}

TEST(rule_index, a_search_visits_as_many_nodes_for_any_number_of_rules) {
  const auto visits = [](int count) {
    rule_index index;
    for (int i = 0; i < count; ++i) {
      const std::string number = std::to_string(i);
      index.add({"site." + number + ".secret", ""});
      index.add({"*." + number + ".log.>", ""});
      index.add({std::string("pair.").append(number).append(".").append(number) + ".x", "own"});
      index.add({"jobs", number + ".*"});
    }
    std::vector<unsigned> all;
    for (const rule_relation relation : {matches, includes, admits, overlaps})
      for (const char* subject :
           {"site.9.secret", "site.*.open", "a.9.log.b", "pair.*.*.y", "jobs", ">"})
        all.push_back(index.find(relation, subject, "9.a", 0).visited_nodes);
    return all;
  };
  EXPECT_EQ(visits(20), visits(2000));
}

TEST(rule_index, rules_that_differ_in_every_token_take_bounded_memory_and_are_all_found) {
  std::mt19937 random(2);
  const std::size_t before = heap_bytes();
  rule_index index;
  for (int i = 0; i < 500; ++i) {
    std::string subject;
    for (int k = 0; k < 20; ++k) subject += std::to_string(random() % 1000) + ".";
    index.add({subject + "end" + std::to_string(i), ""});
  }
  EXPECT_LT(heap_bytes(), before + 10'000'000);
  std::string wildcards;
  for (int k = 0; k < 20; ++k) wildcards += "*.";
  for (int i = 0; i <= 500; i += 10)
    EXPECT_EQ(index.find(overlaps, wildcards + "end" + std::to_string(i), "", 0).kinds != 0,
              i < 500);
}

TEST(rule_list, a_queue_name_with_empty_tokens_does_not_pass_a_deny_rule) {
  for (const int other_rules : {0, 20}) {
    permission rules;
    for (int i = 0; i < other_rules; ++i) rules.deny.push_back({std::to_string(i), ""});
    rules.deny.push_back({"jobs", ">"});
    rules.deny.push_back({"mail", "q.>"});
    for (const char* queue : {"q", "q.", ".q", "a..b", "."}) {
      EXPECT_EQ(may_subscribe(rules, "jobs", queue), subscribe_verdict::refused) << queue;
      EXPECT_EQ(may_subscribe(rules, "*", queue), subscribe_verdict::filtered) << queue;
      EXPECT_FALSE(may_deliver(rules, "jobs", queue)) << queue;
    }
    EXPECT_FALSE(may_deliver(rules, "mail", "q..b"));
    EXPECT_TRUE(may_deliver(rules, "mail", "a..b"));
    EXPECT_TRUE(may_deliver(rules, "jobs", ""));
  }
}

TEST(rule_list, copies_share_a_long_list_until_one_changes) {
  static_assert(sizeof(rule_list) <= sizeof(std::vector<subject_rule>));
  rule_list first;
  for (int i = 0; i < 20; ++i) first.push_back({std::to_string(i), ""});
  rule_list second = first;
  EXPECT_EQ(second.begin(), first.begin());
  second.push_back({"more", ""});
  EXPECT_TRUE(second.has<matches>(without_queue, "more"));
  EXPECT_FALSE(first.has<matches>(without_queue, "more"));
  EXPECT_FALSE(first == second);
  first.push_back({"more", ""});
  EXPECT_TRUE(first == second);
}

TEST(literal_token, has_its_meaning_only_for_the_subscriptions_that_a_client_is_allowed) {
  using enum subscribe_verdict;
  permissions of;
  of.publish.allow = of.subscribe.allow = {{"in.{literal}.>", ""}};
  of.subscribe.deny = {{"in.{literal}.x", ""}};
  EXPECT_EQ(may_subscribe(of, "in.a.*", ""), allowed);
  EXPECT_EQ(may_subscribe(of, "in.a.x", "q"), allowed);
  for (const char* subject : {"in.*.a", "in.>", "in.a", "*.a.a", "in.{literal}.x"})
    EXPECT_EQ(may_subscribe(of, subject, ""), refused) << subject;
  EXPECT_EQ(may_subscribe(of.subscribe, "in.a.b", ""), refused);
  EXPECT_EQ(may_subscribe(of.subscribe, "in.{literal}.b", ""), allowed);
  EXPECT_FALSE(may_publish(of, "in.a.b"));
  EXPECT_TRUE(may_publish(of, "in.{literal}.b"));
}

}  // namespace
}  // namespace wirebird::auth
