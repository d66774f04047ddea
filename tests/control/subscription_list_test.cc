#include "control/daemon/plane/subscription_list.hh"

#include "control/daemon/services/account_catalogues.hh"
#include "protocol/plane/messages.hh"

#include <string>

#include <gtest/gtest.h>

namespace wirebird::control {
namespace {

std::string list_entry(std::uint64_t cid, std::string_view subject, std::string_view sid,
                       std::uint64_t msgs = 0) {
  const std::uint64_t head[] = {cid, msgs, 0, subject.size(), sid.size()};
  std::string entry(reinterpret_cast<const char*>(head), sizeof head);
  entry.append(subject).append(sid).resize((entry.size() + 7) / 8 * 8);
  return entry;
}

std::string subjects_in(subscription_list::range part) {
  std::string all;
  for (const listed_subscription& one : part) all.append(one.subject()).append(" ");
  return all;
}

const std::string four_entries = list_entry(9, "b", "1", 7) + list_entry(5, "c.*", "20", 9) +
                                 list_entry(5, "c.>", "10") + list_entry(9, "b", "1", 7);

TEST(subscription_list, joins_pieces_that_end_anywhere_and_has_each_subscription_once) {
  subscription_list list(std::make_shared<std::atomic<std::uint64_t>>());
  std::string rest;
  for (const char each : four_entries) rest.erase(0, list.add(rest += each));
  EXPECT_EQ(rest, "");
  EXPECT_EQ(subjects_in(list.entries()), "c.> c.* b ");
  EXPECT_EQ(subjects_in(list.entries_of(5)), "c.> c.* ");
  EXPECT_TRUE(list.entries_of(6).empty());
  EXPECT_EQ(list.total(), 3U);
}

TEST(subscription_list, pages_in_its_order_and_counts_its_memory_while_it_exists) {
  const auto held = std::make_shared<std::atomic<std::uint64_t>>();
  {
    subscription_list by_subject(held, list_order::subject, 1, 5);
    subscription_list by_messages(held, list_order::messages, 0, 2);
    for (subscription_list* const each : {&by_subject, &by_messages})
      EXPECT_EQ(each->add(four_entries), four_entries.size());
    EXPECT_EQ(subjects_in(by_subject.entries()), "c.* c.> ");
    EXPECT_EQ(subjects_in(by_messages.entries()), "c.* b ");
    EXPECT_GT(held->load(), 8 * sizeof(listed_subscription));
  }
  EXPECT_EQ(held->load(), 0U);
}

TEST(subscription_filter, arrives_whole_and_is_checked) {
  namespace plane = protocol::plane;
  const plane::subscription_filter sent{.of_links = true,
                                        .account_id = 0,
                                        .connections = {3, 8},
                                        .rule = plane::subject_rule::within,
                                        .subject = "a.>",
                                        .search = "WORK"};
  const std::vector<plane::list_window> windows{{}, {4, 5, 0}};
  const auto message = plane::list_subscriptions::first(1, sent, windows);
  EXPECT_EQ(message.filter(), sent);
  EXPECT_EQ(message.window_of(1).value_or(plane::list_window()).take, 5U);
  EXPECT_FALSE(message.window_of(2));
  EXPECT_TRUE(sent.is_valid() && sent.accepts(8, 0, "a.*", "Workers"));
  EXPECT_FALSE(sent.accepts(7, 0, "a.work", "") || sent.accepts(8, 1, "a.work", "") ||
               sent.accepts(8, 0, "*.work", "") || sent.accepts(8, 0, "a.b", "q"));
  EXPECT_FALSE((plane::list_subscriptions{.rule = 9}.filter().is_valid()));
  EXPECT_FALSE((plane::list_subscriptions{.rule = 1, .subject = "a.*"}.filter().is_valid()));
}

TEST(watched_accounts, counts_those_beyond_its_limits) {
  watched_accounts all;
  for (std::uint32_t id = 0; id < 300; ++id) all.names[id] = "A" + std::to_string(id);
  const watched_accounts many = watched_accounts::parse(all.to_text(32'000));
  EXPECT_EQ(many.names.size(), watched_accounts::accounts_max);
  EXPECT_EQ(many.names.at(255), "A255");
  EXPECT_EQ(many.omitted, 44U);
  const std::string text = all.to_text(100);
  EXPECT_LE(text.size(), 100U);
  const watched_accounts few = watched_accounts::parse(text);
  EXPECT_EQ(few.names.size() + few.omitted, 300U);
}

}  // namespace
}  // namespace wirebird::control
