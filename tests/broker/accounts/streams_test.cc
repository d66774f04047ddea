// Isolation, stream imports and subject mappings.
#include "dataplane/broker/tenants/stream_imports.hh"
#include "protocol/subject_sets.hh"
#include "tests/broker/accounts/placed.hh"
#include "tests/support/seeds.hh"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::broker {
namespace {

/// Some tokens continue others with a byte that sorts before or behind the dot.
TEST(stream_import_index, finds_what_a_scan_finds_in_the_same_order) {
  const auto [first, last] = support::seeds_up_to(30);
  std::size_t found = 0;
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    random dice(seed);
    const auto any_pattern = [&] {
      constexpr std::array tokens{"a", "a-", "ab", "b", "*", "*a", ">a", "\xc3\xa4"};
      std::string text;
      for (auto more = dice.below(4); more > 0; --more)
        text.append(tokens[dice.below(tokens.size())]).append(".");
      return text + (dice.below(6) == 0 ? ">" : tokens[dice.below(tokens.size())]);
    };
    std::vector<stream_source> sources(dice.below(300));
    for (stream_source& each : sources)
      each.rule = std::make_shared<accounts::import_rule>(import_of("S", any_pattern()));
    const stream_imports imports(std::move(sources));
    for (int i = 0; i < 100; ++i) {
      const std::string pattern = any_pattern();
      std::vector<const stream_source*> expected;
      for (const stream_source& each : imports)
        if (protocol::overlap(pattern, each.rule->local())) expected.push_back(&each);
      ASSERT_EQ(imports.overlapping(pattern), expected) << "seed " << seed << " " << pattern;
      found += expected.size();
    }
  }
  EXPECT_GT(found, 0U);
}

class streams : public placed {
 protected:
  streams() {
    cluster["S"].stream_exports = {{"feed.>"}, {"ev.*.*"}};
    cluster["A"].stream_imports = {import_of("S", "feed.>", "imp.feed.>"),
                                   import_of("S", "ev.*.*", "e.$2.$1")};
    cluster.reload();
  }
  void map(const std::string& source, const std::string& destination, std::uint8_t weight = 100) {
    protocol::subject_mapping one(source);
    EXPECT_EQ(one.add(destination, weight, ""), "");
    cluster["S"].mappings = protocol::subject_mappings({one});
    cluster.reload();
  }
};

TEST_P(streams, only_exported_subjects_arrive_and_they_are_renamed) {
  auto from = exporter();
  auto to = importer();
  to.send("SUB > 1\r\nSUB e.y.* 2\r\n");
  from.send("SUB > 1\r\nPUB secret 0\r\n\r\nPUB feed.x rep.1 2\r\nhi\r\nPUB ev.a.b 0\r\n\r\n");
  EXPECT_EQ(to.take(), "MSG imp.feed.x 1 rep.1 2\r\nhi\r\nMSG e.b.a 1 0\r\n\r\n");
  from.publish("ev.x.y", "");
  EXPECT_EQ(to.messages().size(), 2U);
  static_cast<void>(from.take());
  to.send("PUB rep.1 0\r\n\r\nPUB feed.x 0\r\n\r\nPUB imp.feed.x 0\r\n\r\n");
  EXPECT_EQ(from.take(), "");
}

TEST_P(streams, runs_headers_and_large_messages_arrive_whole) {
  auto from = exporter();
  auto to = importer();
  to.send("SUB imp.feed.x 1\r\n");
  std::string sent;
  std::string expected;
  for (std::size_t i = 0; i < 300; ++i) {
    const std::string payload(i % 100 == 99 ? 1000 * i : i, 'x');
    const std::string tail = i / 50 % 2 == 0
                                 ? std::to_string(payload.size()) + "\r\n" + payload + "\r\n"
                                 : "12 " + std::to_string(payload.size() + 12) +
                                       "\r\nNATS/1.0\r\n\r\n" + payload + "\r\n";
    sent += (i / 50 % 2 == 0 ? "PUB feed.x " : "HPUB feed.x ") + tail;
    expected += (i / 50 % 2 == 0 ? "MSG imp.feed.x 1 " : "HMSG imp.feed.x 1 ") + tail;
  }
  from.send(sent);
  EXPECT_TRUE(to.take() == expected);
}

TEST_P(streams, queue_groups_are_shared_with_the_exporter) {
  auto from = exporter();
  auto to = importer();
  to.send("SUB imp.feed.q g 1\r\n");
  from.send("SUB feed.q g 1\r\n");
  for (int i = 0; i < 100; ++i) from.publish("feed.q", "x");
  const std::size_t imported = to.messages().size();
  EXPECT_GT(imported, 20U);
  EXPECT_LT(imported, 80U);
  EXPECT_EQ(from.messages().size(), 100 - imported);
}

TEST_P(streams, a_maximum_counts_imported_and_local_messages_together) {
  auto from = exporter();
  auto to = importer();
  to.send("SUB imp.feed.x 1\r\nUNSUB 1 2\r\nPUB imp.feed.x 0\r\n\r\n");
  from.send("PUB feed.x 0\r\n\r\nPUB feed.x 0\r\n\r\n");
  EXPECT_EQ(to.messages().size(), 2U);
  EXPECT_EQ(cluster.worker(0).broker_->subscriptions(), 0U);
}

TEST_P(streams, permissions_see_the_local_subject) {
  auth::user& user = *cluster.logins(0).replace("A").first;
  user.may.emplace().subscribe.deny = {{"imp.feed.no", ""}};
  auto from = exporter();
  auto to = importer();
  to.send("SUB imp.> 1\r\n");
  from.send("PUB feed.no 0\r\n\r\nPUB feed.yes 0\r\n\r\n");
  EXPECT_EQ(to.message().subject, "imp.feed.yes");
}

TEST_P(streams, imports_are_not_transitive) {
  cluster["A"].stream_exports = {{">"}};
  cluster["B"].stream_imports = {import_of("A", ">")};
  cluster.reload();
  auto to = cluster.connect("B");
  to.send("SUB > 1\r\n");
  exporter().publish("feed.x", "");
  EXPECT_EQ(to.take(), "");
  importer().publish("own", "");
  EXPECT_EQ(to.message().subject, "own");
}

TEST_P(streams, a_reload_changes_the_imports_of_connected_clients) {
  auto from = exporter();
  auto to = importer();
  to.send("SUB > 1\r\n");
  cluster["S"].stream_exports = {{"feed.>"}, {"new"}, {"ev.*.*", {{"B"}}}};
  cluster["A"].stream_imports.push_back(import_of("S", "new"));
  cluster.reload();
  from.send("PUB ev.a.b 0\r\n\r\nPUB new 0\r\n\r\nPUB feed.x 0\r\n\r\n");
  EXPECT_EQ(to.take(), "MSG new 1 0\r\n\r\nMSG imp.feed.x 1 0\r\n\r\n");
}

TEST_P(streams, a_reload_that_reorders_many_imports_keeps_one_shadow_for_each) {
  auto& imports = cluster["A"].stream_imports;
  imports.clear();
  std::string sent;
  for (int i = 0; i < 20; ++i) {
    imports.push_back(import_of("S", "feed." + std::to_string(i) + ".*"));
    sent += "PUB feed." + std::to_string(i) + ".x 0\r\n\r\n";
  }
  cluster.reload();
  auto from = exporter();
  auto to = importer();
  to.send("SUB feed.*.x 1\r\nSUB feed.7.x 2\r\nSUB feed.*.y 3\r\n");
  imports.erase(imports.begin() + 3);
  std::ranges::reverse(imports);
  cluster.reload();
  from.send(sent);
  EXPECT_EQ(to.messages().size(), 19U + 1);
}

TEST_P(streams, a_reload_in_the_middle_of_a_wide_fan_out_loses_nothing) {
  for (std::size_t i = 0; i <= GetParam(); ++i)
    cluster.worker(i).tasks.clock = sim::work_clock(overdue);
  auto from = exporter();
  auto to = importer();
  constexpr std::size_t subscriptions = 300;
  std::string text;
  for (std::size_t i = 0; i < subscriptions; ++i) text += "SUB imp.> " + std::to_string(i) + "\r\n";
  to.send(text);
  for (int i = 0; i < 10; ++i) {
    from.on_wire().send("PUB feed.x 0\r\n\r\n");
    for (std::size_t place = GetParam() + 1; place > 0; --place) cluster.worker(place - 1).step();
    cluster["A"].stream_imports.resize(2);
    if (i % 2 == 0) cluster["A"].stream_imports.push_back(import_of("S", "feed.y", "imp.y"));
    cluster.apply_on(0);
  }
  cluster.settle();
  EXPECT_EQ(to.messages().size(), 10 * subscriptions);
}

TEST_P(streams, an_account_that_servers_add_one_after_another_has_all_interest) {
  static_cast<void>(cluster["NEW"]);
  cluster.apply_on(0);
  auto to = cluster.connect("NEW");
  to.send("SUB a 1\r\nSUB b q 2\r\nSUB c 3\r\nUNSUB 3\r\n");
  cluster.reload();
  auto from = cluster.connect("NEW", GetParam());
  from.send("SUB inbox 1\r\nPUB a 0\r\n\r\nPUB b 0\r\n\r\nPUB c inbox 0\r\n\r\n");
  EXPECT_EQ(to.messages().size(), 2U);
  EXPECT_THAT(from.message().headers, testing::HasSubstr("503"));
}

TEST_P(streams, a_mapping_applies_once_and_keeps_runs_in_order) {
  map("in.*", "feed.{{wildcard(1)}}");
  auto from = exporter();
  auto to = importer();
  to.send("SUB > 1\r\n");
  std::string sent;
  std::string expected;
  for (std::size_t i = 0; i < 200; ++i) {
    const std::string payload(i % 90 == 89 ? 100'000 : 20 * i, 'x');
    const std::string tail =
        "r." + std::to_string(i) + " " + std::to_string(payload.size()) + "\r\n" + payload + "\r\n";
    sent += "PUB in.x " + tail;
    expected += "MSG imp.feed.x 1 " + tail;
  }
  from.send(sent);
  EXPECT_TRUE(to.take() == expected);
  map("in.*", "feed.other");  // the same source with another value
  from.publish("in.x", "");
  EXPECT_EQ(to.message().subject, "imp.feed.other");
}

TEST_P(streams, weights_hold_within_runs) {
  map("in", "feed.x", 30);
  auto from = exporter();
  auto to = importer();
  to.send("SUB > 1\r\n");
  from.send("SUB in 1\r\n");
  std::string sent;
  for (int i = 0; i < 4000; ++i) sent += "PUB in 0\r\n\r\n";
  from.send(sent);
  const std::size_t mapped = to.messages().size();
  EXPECT_NEAR(static_cast<double>(mapped), 1200, 120);
  EXPECT_EQ(from.messages().size(), 4000 - mapped);
}

INSTANTIATE_TEST_SUITE_P(exporter_at, streams, all_places);

}  // namespace
}  // namespace wirebird::broker
