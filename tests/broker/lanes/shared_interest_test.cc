// Interest that the server stores once for all workers, and its copies on workers with links.
#include "dataplane/base/heap.hh"
#include "dataplane/broker/subjects/interest_mirror.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
#include "dataplane/broker/types/link_census.hh"
#include "protocol/subject.hh"
#include "tests/broker/lanes/two_workers.hh"
#include "tests/broker/route/route_peers.hh"
#include "tests/support/seeds.hh"

#include <algorithm>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace wirebird::broker {
namespace {

TEST(shared_plans, equal_those_of_a_naive_match_after_every_change) {
  crossing::mesh lanes(3);
  shared_interest directory(lanes.peers_of(0).interest, {1, 2}, 0);
  counters counts;
  subscriptions reader({1, 2}, counts);
  reader.follow(directory);
  random dice(1);
  const auto any_subject = [&] {
    std::string subject = "a";
    for (auto more = dice.below(4); more > 0; --more) subject += dice.below(2) == 0 ? ".a" : ".b";
    return subject;
  };
  std::set<std::tuple<std::string, account_id, std::uint8_t>> model;
  for (int step = 0; step < 1000; ++step) {
    const bool adds = model.size() <= dice.below(12);
    const auto changed =
        adds ? std::tuple(any_subject() + std::array{"", ".*", ".>"}[dice.below(3)],
                          static_cast<account_id>(dice.below(2)),
                          static_cast<std::uint8_t>(1 + dice.below(2)))
             : *std::next(model.begin(), static_cast<int>(dice.below(model.size())));
    model.erase(changed);
    if (adds) model.insert(changed);
    std::string buffer;
    directory.set(table_subject(get<0>(changed), get<1>(changed), buffer),
                  {.worker = get<2>(changed)}, adds);
    reader.refresh();
    for (account_id i = 0; i < 20; ++i) {
      const std::string subject = any_subject() + (i < 4 ? "." + std::to_string(step) : "");
      std::uint64_t expected = 0;
      for (const auto& [pattern, account, worker] : model)
        if (account == i % 2 && protocol::matches(pattern, subject)) expected |= 1U << worker;
      ASSERT_EQ(reader.match(subject, i % 2)->workers(), expected) << step << " " << subject;
    }
  }
  EXPECT_GT(counts.match_cache_hits.value(), 2 * counts.match_cache_misses.value());
}

/// Few shapes let a plan depend on the cells of its keys, and many shapes need the coarser cell.
/// Some patterns are too long to be shared, and some subjects have tokens that look like wildcards.
TEST(shared_plans, with_inner_wildcards_equal_those_of_a_naive_match) {
  const auto [first, last] = support::seeds_up_to(12);
  std::size_t matched = 0;
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    crossing::mesh lanes(3);
    shared_interest directory(lanes.peers_of(0).interest, {1, seed}, 0);
    counters counts;
    subscriptions reader({1, seed}, counts);
    reader.follow(directory);
    random dice(seed);
    const std::uint64_t tokens_max = 3 + seed % 6;
    const auto any_text = [&](std::uint64_t stars_percent) {
      std::string text = dice.below(8) == 0 ? "$a" : "a";
      if (seed % 4 < 2 && dice.below(200) < stars_percent) text = "*";
      for (auto more = dice.below(tokens_max); more > 0; --more) {
        if (dice.below(100) < stars_percent)
          text += ".*";
        else if (dice.below(50) == 0)
          text += "." + std::string(300, 'x');
        else
          text += dice.below(3) == 0 ? ".b" : ".a";
      }
      return text;
    };
    std::vector<std::string> repeated(12);
    for (std::string& each : repeated) each = any_text(3) + (dice.below(10) == 0 ? ".>" : "");
    std::set<std::tuple<std::string, account_id, std::uint8_t, bool>> model;
    for (int step = 0; step < 250; ++step) {
      const bool adds = model.size() <= dice.below(seed % 2 == 0 ? 3 : 16);
      const auto worker = static_cast<std::uint8_t>(1 + dice.below(2));
      const auto changed =
          adds ? std::tuple(any_text(50) + (dice.below(3) == 0 ? ".>" : ""),
                            static_cast<account_id>(dice.below(2)), worker, worker == 2)
               : *std::next(model.begin(), static_cast<int>(dice.below(model.size())));
      if (!shared_interest::covers(get<0>(changed))) continue;
      model.erase(changed);
      if (adds) model.insert(changed);
      std::string buffer;
      directory.set(table_subject(get<0>(changed), get<1>(changed), buffer),
                    {.worker = get<2>(changed), .filtered = get<3>(changed)}, adds);
      reader.refresh();
      for (account_id i = 0; i < 20; ++i) {
        const std::string subject = i < repeated.size()
                                        ? repeated[i]
                                        : any_text(0) + (i < 16 ? "." + std::to_string(step) : "");
        std::uint64_t expected = 0;
        std::uint64_t sure = 0;
        for (const auto& [pattern, account, holder, filtered] : model) {
          if (account != i % 2 || !protocol::matches(pattern, subject)) continue;
          expected |= 1U << holder;
          if (!filtered) sure |= 1U << holder;
          if (pattern.contains(".*.")) ++matched;
        }
        const match_ref plan = reader.match(subject, i % 2);
        ASSERT_EQ(plan->workers(), expected) << "seed " << seed << " " << step << " " << subject;
        ASSERT_EQ(plan->sure_workers(), sure) << "seed " << seed << " " << step << " " << subject;
      }
    }
  }
  EXPECT_GT(matched, 0U);
}

TEST(shared_plans, survive_changes_of_similar_patterns_that_do_not_match) {
  crossing::mesh lanes(2);
  shared_interest directory(lanes.peers_of(0).interest, {1, 2}, 0);
  counters counts;
  subscriptions reader({1, 2}, counts);
  reader.follow(directory);
  directory.set("site.0.*.state", {.worker = 1}, true);
  for (int i = 1; i < 100; ++i) {
    directory.set("site." + std::to_string(i) + ".*.state", {.worker = 1}, true);
    reader.refresh();
    EXPECT_EQ(reader.match("site.0.lamp.state")->workers(), 0b10U);
  }
  EXPECT_EQ(counts.match_cache_misses.value(), 2U);
}

TEST(shared_interest, covers_short_patterns_that_have_a_literal_token) {
  for (const char* const each :
       {"a.*.b", "*.b", "*.*.c.>", "*a.*.*", " 1.a.*.c.d.e.f.g", "a.*.*.*.*.*.>"})
    EXPECT_TRUE(shared_interest::covers(each)) << each;
  for (const char* const each : {"*", ">", "*.>", " 1.*.*", "$A.*.b", "a.*.c.d.e.f.g.h"})
    EXPECT_FALSE(shared_interest::covers(each)) << each;
}

TEST(interest_mirror, copies_only_the_accounts_of_its_links) {
  crossing::mesh lanes(2);
  shared_interest directory(lanes.peers_of(0).interest, {1, 2}, 0);
  counters counts;
  subscriptions interest({1, 2}, counts);
  link_interest linked(interest, 0);
  sim::scheduler tasks{25ns};
  interest_mirror mirror(&directory, interest, linked, tasks);
  const auto has = [&](const char* subject) {
    return interest.table().find_entry(subject) != nullptr;
  };
  directory.set(" 1.a", {.worker = 1}, true);
  directory.set(" 2.a.>", {.worker = 1}, true);
  mirror.retain({all_classes, 1});
  struct no_filter final : interest_mirror::copy_filter {
    bool admits(std::string_view) override { return true; }
  } everything;
  ASSERT_TRUE(mirror.fill_some(everything));
  EXPECT_TRUE(has(" 1.a"));
  EXPECT_FALSE(has(" 2.a.>"));

  directory.set(" 1.b", {.worker = 1}, true);
  mirror.retain({all_classes, 2});
  ASSERT_TRUE(mirror.fill_some(everything));
  EXPECT_TRUE(has(" 2.a.>"));
  EXPECT_FALSE(has(" 1.b")) << "its record has to announce it to the first link";
}

class shared_subjects : public two_workers {
 protected:
  shared_subjects() {
    there.broker_->set_link_info(protocol::link_kind::route, R"({"server_id":"US"})", there.now);
  }

  /// Opens a route on the other worker, which alone runs meanwhile.
  client open_route() {
    client peer{there, accept_route(there)};
    peer.send("INFO {\"server_id\":\"PEER\"}\r\n");
    static_cast<void>(peer.take());
    control.register_all();
    there.settle();
    return peer;
  }
  static std::string numbered_subs(int count) {
    std::string text;
    for (int i = 0; i < count; ++i)
      text +=
          "SUB a." + std::to_string(i) + (i % 2 == 0 ? " " : ".> ") + std::to_string(i) + "\r\n";
    return text;
  }
  std::uint64_t bytes_sent_by(unsigned worker) {
    return lanes.peers_of(worker).others.front().out->ring.produced();
  }

  registrar control{there};
  client reader = here.connect_quiet();
  client writer = there.connect_quiet();
};

TEST_F(shared_subjects, take_effect_without_a_record_or_a_wait) {
  writer.send("SUB inbox 9\r\n");
  const std::string request = "PUB service inbox 0\r\n\r\n";
  for (int i = 0; i < 3; ++i) EXPECT_EQ(writer.ask(request), no_responders);
  EXPECT_EQ(reader.ask("SUB service 1\r\nSUB _INBOX.a.* 2\r\nSUB a.> 3\r\nPING\r\n"), "PONG\r\n");
  EXPECT_EQ(writer.ask(request), "");
  EXPECT_EQ(reader.ask("UNSUB 1\r\nPING\r\n"), "MSG service 1 inbox 0\r\n\r\nPONG\r\n");
  EXPECT_EQ(writer.ask(request), no_responders);
  EXPECT_EQ(bytes_sent_by(0), 0U);
}

TEST_F(shared_subjects, with_inner_wildcards_need_no_record_and_keep_no_responders_exact) {
  writer.send("SUB inbox 9\r\n");
  const std::string request = "PUB site.7.lamp.state inbox 0\r\n\r\n";
  const std::string refusal = writer.ask(request);
  EXPECT_TRUE(refusal.contains("503"));
  EXPECT_EQ(reader.ask("SUB site.7.*.power 1\r\nSUB site.*.door.> 2\r\nPING\r\n"), "PONG\r\n");
  for (int i = 0; i < 3; ++i) EXPECT_EQ(writer.ask(request), refusal);
  EXPECT_EQ(bytes_sent_by(1), 0U);
  EXPECT_EQ(reader.ask("SUB site.7.*.state 3\r\nPING\r\n"), "PONG\r\n");
  EXPECT_EQ(writer.ask(request), "");
  EXPECT_EQ(reader.ask("UNSUB 3\r\nPING\r\n"), "MSG site.7.lamp.state 3 inbox 0\r\n\r\nPONG\r\n");
  EXPECT_EQ(writer.ask(request), refusal);
  EXPECT_EQ(bytes_sent_by(0), 0U);
}

TEST_F(shared_subjects, with_inner_wildcards_are_announced_as_they_are_spelled) {
  reader.send("SUB a.*.b 1\r\n");
  client peer = open_route();
  settle();
  EXPECT_TRUE(peer.take().contains("RS+ $G a.*.b\r\n"));
  reader.send("SUB a.*.> 2\r\nUNSUB 1\r\n");
  settle();
  EXPECT_EQ(peer.take(), "RS+ $G a.*.>\r\nRS- $G a.*.b\r\n");
  peer.send("RS+ $G b.*.c\r\n");
  reader.send("PUB b.b.b 0\r\n\r\nPUB b.b.c 0\r\n\r\n");
  settle();
  EXPECT_EQ(peer.take(), "RMSG $G b.b.c 0\r\n\r\n");
}

TEST_F(shared_subjects, of_a_peer_need_no_record) {
  client peer = open_route();
  settle();
  static_cast<void>(peer.take());
  const std::uint64_t before = bytes_sent_by(1);
  peer.send("RS+ $G a\r\nRS+ $G b.*\r\n");
  reader.send("PUB a 0\r\n\r\nPUB b.c 0\r\n\r\nPUB c 0\r\n\r\n");
  settle();
  EXPECT_EQ(peer.take(), "RMSG $G a 0\r\n\r\nRMSG $G b.c 0\r\n\r\n");
  EXPECT_EQ(bytes_sent_by(1), before);
}

TEST_F(shared_subjects, stay_until_all_workers_know_the_pattern_that_replaces_them) {
  reader.send("SUB a.b 1\r\nSUB service 2\r\nSUB back 3\r\n");
  writer.send("SUB inbox 9\r\n");
  there.begin_step();
  EXPECT_EQ(reader.ask("SUB *.* 4\r\nUNSUB 1\r\nUNSUB 2\r\nUNSUB 3\r\nSUB back 5\r\nPING\r\n"), "");
  writer.on_wire().send_admitted("PUB a.b 0\r\n\r\n");
  there.end_step();
  settle();
  EXPECT_EQ(reader.take(), "MSG a.b 4 0\r\n\r\nPONG\r\n");
  EXPECT_EQ(writer.ask("PUB service inbox 0\r\n\r\nPUB back 0\r\n\r\n"), no_responders);
  settle();
  EXPECT_EQ(reader.take(), "MSG back 5 0\r\n\r\n");
}

TEST_F(shared_subjects, that_wait_for_a_stalled_worker_pause_their_client) {
  std::string text = "SUB *.* pattern\r\n";
  for (int i = 0; i < 1000; ++i) text += "SUB " + std::to_string(i) + " 1\r\nUNSUB 1\r\n";
  reader.send(text + "PING\r\n");
  EXPECT_GT(reader.on_wire().unread_bytes(), 0U);
  settle();
  EXPECT_EQ(reader.take(), "PONG\r\n");
}

TEST_F(shared_subjects, are_copied_only_while_a_worker_has_a_link) {
  constexpr int count = 10'000;
  reader.send(numbered_subs(count));
  const std::size_t without_copy = heap_bytes();
  for (int round = 0; round < 2; ++round) {
    client peer = open_route();
    EXPECT_EQ(std::ranges::count(peer.take(), '+'), count);
    const std::size_t copy_bytes = heap_bytes() - without_copy;
    reader.send("SUB both both\r\n");
    writer.send("SUB both both\r\n");
    reader.send("UNSUB both\r\n");
    settle();
    EXPECT_EQ(peer.take(), "RS+ $G both\r\n");
    writer.send("UNSUB both\r\n");
    EXPECT_EQ(peer.take(), "RS- $G both\r\n");

    peer.on_wire().reset();
    settle();
    EXPECT_LT(heap_bytes(), without_copy + copy_bytes / 2);
    const std::uint64_t before = bytes_sent_by(0);
    reader.send("SUB later later\r\nUNSUB later\r\n");
    EXPECT_EQ(bytes_sent_by(0), before);
  }
}

TEST_F(shared_subjects, leave_the_largest_family_out_of_a_copy_until_the_heap_has_room) {
  constexpr int leaked = 20'000;
  constexpr int others = 100;
  for (int i = 0; i < leaked + others; ++i)
    reader.send((i < leaked ? "SUB leak." : "SUB other.") + std::to_string(i) + " " +
                std::to_string(i) + "\r\n");
  options rules;
  rules.heap_bytes_max = heap_bytes() + heap_bytes() / 7 + 500'000;
  there.broker_->apply(rules, there.identity, false, there.now);
  const auto gauge = [this] { return there.broker_->links_with_refused_interest().routes; };
  client peer = open_route();
  there.advance(3s);
  const std::string first = peer.take();
  EXPECT_EQ(std::ranges::count(first, 'o'), others);
  EXPECT_LT(std::ranges::count(first, 'k'), leaked / 2);
  EXPECT_EQ(gauge(), 1U);
  writer.send("SUB leak.new 1\r\n");
  EXPECT_EQ(peer.take(), "RS+ $G leak.new\r\n");

  there.broker_->apply(options{}, there.identity, false, there.now);
  there.advance(2s);
  EXPECT_EQ(std::ranges::count(first + peer.take(), '+'), leaked + others);
  EXPECT_EQ(gauge(), 0U);
  EXPECT_TRUE(peer.is_open());
}

TEST_F(shared_subjects, ignore_a_change_that_was_meant_for_an_earlier_copy) {
  client first = open_route();
  client flooder = here.connect_quiet();
  for (int i = 0; here.counts().worker_queues_full.value() == 0; ++i)
    flooder.send("SUB *." + std::string(1000, 'x') + std::to_string(i) + " " + std::to_string(i) +
                 "\r\n");
  reader.send("SUB late 1\r\n");  // its record waits for room on the lane
  first.on_wire().reset();
  there.settle();
  shared_interest(lanes.peers_of(0).interest, {}, 0).set("late", {}, false);
  client second = open_route();
  settle();
  EXPECT_EQ(second.take().find("late"), std::string::npos);
}

}  // namespace
}  // namespace wirebird::broker
