// The winners and the summary of `bench compare`, on given figures.
#include "perf/load/comparison/ranking.hh"

#include "perf/load/comparison/data_files.hh"
#include "perf/load/comparison/page.hh"
#include "perf/load/comparison/summary.hh"
#include "tests/perf/given_comparison.hh"

#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::load {
namespace {

using text_list = std::vector<std::string>;

/// Three rounds within 2 % of the rate.
struct given_rate {
  double rate = 0;
  std::optional<flaw> defect{};
};
constexpr flaw limited = flaw::generator_limit;

void add_rounds(given_comparison& given, const std::vector<given_rate>& servers) {
  for (std::size_t i = 0; i < servers.size(); ++i) {
    const auto& [rate, defect] = servers[i];
    given.add_rates(i, {0.98 * rate, rate, 1.02 * rate}, defect);
  }
}

std::string verdict_on(const std::vector<given_rate>& servers) {
  given_comparison given(ticks_load, servers.size());
  add_rounds(given, servers);
  return given.verdict_of();
}

const std::string without_jetstream = "JetStream was not measured; --loads jetstream measures it.";

text_list summary_on(const given_comparison& given) {
  return summary_of(given.all, rows_of(given.all));
}

TEST(comparison_ranking, names_the_winner_with_a_factor_above_one) {
  EXPECT_EQ(verdict_on({{1000}, {120}}), "A is 8.3 times faster");
  EXPECT_EQ(verdict_on({{120}, {1000}}), "B is 8.3 times faster");
  EXPECT_EQ(verdict_on({{1095, limited}, {1000}}), "A is at least 1.09 times faster");
  EXPECT_EQ(verdict_on({{1080}, {1000}}), "no clear winner");
}

TEST(comparison_ranking, a_limited_server_can_win_but_not_lose) {
  EXPECT_EQ(verdict_on({{709, limited}, {100}}), "A is at least 7 times faster");
  EXPECT_EQ(verdict_on({{100}, {709, limited}}), "B is at least 7 times faster");
  EXPECT_EQ(verdict_on({{700}, {100, limited}}), "not ranked: the generator limited B");
  EXPECT_EQ(verdict_on({{101, limited}, {100}}), "not ranked: the generator limited A");
  EXPECT_EQ(verdict_on({{700, limited}, {100, limited}}), "not ranked: the generator limited both");
}

TEST(comparison_ranking, a_starved_or_disturbed_generator_ranks_no_server) {
  for (const flaw kind : {flaw::generator_starved, flaw::foreign_messages}) {
    const std::string wanted = "not ranked: " + std::string(name_of(kind));
    EXPECT_EQ(verdict_on({{700, kind}, {100}}), wanted);
    EXPECT_EQ(verdict_on({{700, limited}, {100, kind}}), wanted);
    EXPECT_EQ(verdict_on({{700}, {100}, {10, kind}}), wanted);
  }
}

TEST(comparison_ranking, a_winner_beats_all_others) {
  EXPECT_EQ(verdict_on({{100}, {900}, {300}}), "B is 3 times faster than C, 9 times faster than A");
  EXPECT_EQ(verdict_on({{900}, {100}, {890}}), "A and C are at least 8.9 times faster than B");
  EXPECT_EQ(verdict_on({{900, limited}, {500, limited}, {100}}),
            "A and B are at least 5 times faster than C");
  EXPECT_EQ(verdict_on({{900}, {500}, {100, limited}}), "not ranked: the generator limited C");
}

TEST(comparison_ranking, the_shorter_latency_wins) {
  given_comparison given(ladder_load);
  for (int round = 0; round < 3; ++round) {
    EXPECT_NE(given.verdict_of().find("not ranked"), std::string::npos);
    given.add_latency(0, 1000);
    given.add_latency(1, 50);
  }
  EXPECT_EQ(given.verdict_of(), "B is 20 times faster");
  for (round_result& each : given.all.servers[1].series[0].rounds) each.defect = limited;
  EXPECT_EQ(given.verdict_of(), "B is at least 20 times faster");
}

TEST(comparison_ranking, keeping_up_wins_only_in_all_rounds_and_against_a_true_saturation) {
  const auto verdicts = [](given_rate other, bool keeps_up_once = false) {
    given_comparison given(ladder_load);
    add_rounds(given, {{}, other});
    given.all.servers[0].series[0] = {};
    if (keeps_up_once) given.add_latency(1, 50);
    for (int round = 0; round < 3; ++round) given.add_latency(0, 50);
    given.add_load(given_load("higher", "latency --rate 300k"));
    for (int round = 0; round < 3; ++round) given.add_latency(0, 50);
    given.all.servers[1].series[1].rounds_left_out = 3;
    return text_list{given.verdict_of(0), given.verdict_of(2)};
  };
  EXPECT_EQ(verdicts({60'000}), text_list(2, "A keeps up; B is saturated"));
  EXPECT_EQ(verdicts({60'000, limited}), text_list(2, "not ranked: the generator limited B"));
  EXPECT_EQ(verdicts({60'000}, true).front(), "no clear winner");
}

TEST(comparison_ranking, a_rate_that_the_generator_cannot_make_blames_no_server) {
  given_comparison servers_fail(ladder_load), generator_fails(ladder_load);
  add_rounds(servers_fail, {{60'000}, {30'000}});
  add_rounds(generator_fails, {{60'000, limited}, {60'000, limited}});
  EXPECT_EQ(servers_fail.verdict_of(), "not ranked: no server keeps up");
  EXPECT_EQ(generator_fails.verdict_of(), "not ranked: the generator limited both");
}

TEST(comparison_ranking, equal_servers_have_no_winner_in_nine_of_ten_rows) {
  std::mt19937 dice(1);
  std::lognormal_distribution<double> rate(10, 0.2);
  int winners = 0;
  for (int row = 0; row < 200; ++row) {
    given_comparison given(ticks_load);
    for (int i = 0; i < 5; ++i) {
      given.add_rates(0, {rate(dice)}, row % 2 == 0 ? std::optional(limited) : std::nullopt);
      given.add_rates(1, {rate(dice)});
    }
    winners += ranking_of(rows_of(given.all)[0]).result == outcome::won ? 1 : 0;
  }
  EXPECT_LE(winners, 5);
}

TEST(comparison_ranking, a_lower_bound_has_an_open_bar_and_keeps_the_old_json) {
  given_comparison given(ticks_load);
  add_rounds(given, {{700, limited}, {100}});
  const auto rows = rows_of(given.all);
  const std::string json = json_of(given.all, rows);
  for (const char* const member :
       {R"("invalid": "the generator was the limit")", R"("verdict": "invalid")",
        R"("winner": "A")", R"("factor": 7)", R"("lower_bound": true)"})
    EXPECT_NE(json.find(member), json.npos) << member << json;
  const std::string page = page_of(given.all, rows, texts_of(given.all, rows));
  const std::string chart = page.substr(0, page.find("</svg>"));
  EXPECT_NE(chart.find(R"(class="open")"), chart.npos);
  EXPECT_EQ(chart.find(R"(class="open")"), chart.rfind(R"(class="open")"));
  EXPECT_LT(page.find("A wins 1 of 1 load"), page.find("Command"));
  EXPECT_EQ(given.line().back(), "no exact ratio");
}

TEST(comparison_summary, is_the_same_with_the_servers_swapped) {
  given_comparison given(ticks_load);
  given.all.servers[0].program = "old";
  given.all.servers[1].program = "new";
  add_rounds(given, {{300}, {100}});
  for (const auto& servers : std::vector<std::vector<given_rate>>{
           {{100}, {200}}, {{100}, {3600, limited}}, {{100}, {100}}, {{100, limited}, {900}}}) {
    given.add_load(given_load("other", "throughput"));
    add_rounds(given, servers);
  }
  EXPECT_EQ(summary_on(given),
            (text_list{"Throughput: B (new) wins 2 of 5 loads, by factors from 2 to at least 36; "
                       "A (old) wins 1, by a factor of 3; no clear winner in 1.",
                       "Not ranked: other (the generator limited A).", without_jetstream}));
  text_list mirrored = summary_on(given);
  for (std::string& line : mirrored)
    for (char& each : line) each = each == 'A' ? 'B' : each == 'B' ? 'A' : each;
  std::swap(given.all.servers[0], given.all.servers[1]);
  std::swap(given.all.servers[0].letter, given.all.servers[1].letter);
  EXPECT_EQ(summary_on(given), mirrored);
}

TEST(comparison_summary, a_row_that_is_not_ranked_is_no_tie) {
  given_comparison given(ticks_load);
  add_rounds(given, {{1'700'000, flaw::generator_starved}, {230'000}});
  EXPECT_EQ(summary_on(given).front(), "Throughput: 1 load not ranked.");
  given.add_load(given_load("other", "throughput"));
  add_rounds(given, {{100}, {100}});
  EXPECT_EQ(summary_on(given).front(), "Throughput: no winner in 1 load; 1 not ranked.");
}

TEST(comparison_summary, has_a_line_for_each_kind_of_row_and_names_what_is_missing_or_unequal) {
  given_comparison given(ticks_load, 3);
  add_rounds(given, {{300}, {100}});
  given.all.servers[2].series[0].failure = "7 messages lost";
  given.add_load(ladder_load);
  for (std::size_t server = 0; server < 9; ++server) given.add_latency(server % 3, 50);
  given.add_load(given_load("fan-out", "fanout"));
  for (compared_server& each : given.all.servers) {
    each.series.back().skipped = "maximum connections exceeded";
    each.nodes.push_back({"url", "program"});
  }
  given.all.servers[1].nodes.push_back({"url", "program", "", "", true});
  const std::string warning =
      "Warning: the comparison is not like for like: only a part of B uses TLS; "
      "A has 1 node, B has 2 nodes and C has 1 node.";
  EXPECT_EQ(summary_on(given),
            (text_list{"Throughput: A wins 1 of 1 load, by a factor of 3.",
                       "Latency: no winner in 2 rows.", "Fan-out: 3 rows not ranked.",
                       "Not ranked: C in ticks (C failed); fan-out (too many clients for all).",
                       warning, without_jetstream}));
}

TEST(comparison_summary, names_the_winner_of_jetstream_rates_and_latencies) {
  given_comparison given(given_load("publishes", "stream --clients 16"));
  given.all.servers[1].program = "nats-server 2.15.1";
  for (std::size_t turn = 0; turn < 6; ++turn) {
    report run;
    run.add("messages_per_second", turn % 2 == 1 ? 2000.0 : 1000.0);
    run.add("clients_on_leader", std::uint64_t{6});
    given.add(turn % 2, run);
  }
  given.add_load(given_load("publishes", "stream --clients 16 --rate 1k"));
  for (std::size_t turn = 0; turn < 6; ++turn)
    given.add_latency(turn % 2, turn % 2 == 1 ? 50 : 100);
  for (std::size_t row = 0; row < 3; ++row) EXPECT_EQ(given.verdict_of(row), "B is 2 times faster");
  const text_list lines = summary_on(given);
  ASSERT_EQ(lines.size(), 3U);
  EXPECT_EQ(lines[0],
            "JetStream throughput: B (nats-server 2.15.1) wins 1 of 1 load, by a factor of 2.");
  EXPECT_EQ(lines[1],
            "JetStream latency: B (nats-server 2.15.1) wins 2 of 2 rows, by a factor of 2.");
  EXPECT_TRUE(lines[2].contains("equal disks"));
  EXPECT_NE(terminal_text_of(texts_of(given.all, rows_of(given.all))).find("Leader B   6 of 16"),
            std::string::npos);
}

TEST(comparison_plan, all_contenders_get_the_clients_of_the_longest_list_across_routes) {
  options settings;
  settings.mode = run_mode::compare;
  settings.loads = {"latency"};
  settings.spread = true;
  settings.servers = {{"a", "1"}, {"b", "1"}};
  const options run = options_for(plan_loads(settings, 3).front(), {}, settings);
  EXPECT_EQ(run.publishers, 3U);
  EXPECT_EQ(run.subscribers, 3U);
  for (std::size_t i = 0; i < 3; ++i) EXPECT_NE(run.publishers_server(i), run.server_of(i));
}

}  // namespace
}  // namespace wirebird::load
