// Saved runs and `bench report`, the rows of the user's loads, and the conditions of a run.
#include "perf/load/comparison/saved_run.hh"

#include "perf/load/comparison/data_files.hh"
#include "perf/load/comparison/merging.hh"
#include "perf/load/comparison/page.hh"
#include "perf/load/figures/csv.hh"
#include "perf/load/run/conditions.hh"
#include "perf/load/run/schedule.hh"
#include "tests/perf/given_comparison.hh"

#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::load {
namespace {

planned_load users_load(const std::string& command, bool has_pid = false) {
  options single = parse_load({}, command);
  if (has_pid) single.server_pids = {1};
  return plan_loads(single, 1).front();
}

/// Three rounds of one server, which have passed through their file.
saved_run run_of(const std::string& directory, const std::vector<planned_load>& loads,
                 int microseconds, std::optional<bool> is_durable = {}) {
  given_comparison given(loads.front(), 1);
  given.all.servers[0].nodes.push_back(
      {.url = "a", .program = "b", .conditions = {.is_durable = is_durable}});
  histogram spans;
  spans.record(1000 * microseconds, 1000);
  report run;
  run.keep_latency(spans);
  run.add("requests_per_second", 1e6 / microseconds);
  run.add("server_cpu_ns_per_message", 10.0 * microseconds);
  for (const planned_load& each : loads) {
    if (&each != loads.data()) given.add_load(each);
    for (int round = 0; round < 3; ++round) given.add(0, run);
  }
  return {directory, comparison_in(saved_text_of(given.all))};
}

std::vector<std::string> verdicts_of(const comparison& all) {
  std::vector<std::string> verdicts;
  for (const auto& line : texts_of(all, rows_of(all)).lines)
    verdicts.push_back(line.front() + ": " + line.back());
  return verdicts;
}

TEST(saved_runs, give_the_same_results_as_the_run_itself) {
  given_comparison given(ticks_load, 3);
  given.add_rates(0, {100.5, 200, 300});
  given.add_rates(1, {900, 901, 902}, flaw::generator_limit);
  given.all.servers[2].series[0].failure = "7 messages lost";
  given.add_load(ladder_load);
  for (const int microseconds : {40, 90, 5555}) given.add_latency(0, microseconds);
  given.add_rates(1, {60'000, 61'000});
  given.all.servers[1].series[1].rounds_left_out = 1;
  given.all.servers[0].nodes.push_back(
      {"url", "program", "name", "cluster", true, true, {"id", "0.9.0", 4, "spin", "120s", false}});
  const comparison read = comparison_in(saved_text_of(given.all));
  EXPECT_EQ(json_of(read, rows_of(read)), json_of(given.all, rows_of(given.all)));
}

TEST(saved_runs, a_damaged_file_is_refused_or_harmless) {
  const saved_run sound = run_of("before", {users_load("request --rate 1k", true)}, 50, true);
  const std::string text = saved_text_of(sound.results);
  std::mt19937 dice(1);
  int accepted = 0;
  for (int attempt = 0; attempt < 200; ++attempt) {
    constexpr std::string_view bytes = "09-e/.<\"[]: ";
    std::string damaged = text;
    damaged[dice() % text.size()] = bytes[dice() % bytes.size()];
    try {
      const comparison all = merged({sound, {"after", comparison_in(damaged)}});
      const auto rows = rows_of(all);
      EXPECT_TRUE(page_of(all, rows, texts_of(all, rows)).ends_with("</html>\n"));
      ++accepted;
    } catch (const start_error&) {
      // A refusal is as good.
    }
  }
  EXPECT_GT(accepted, 20);
  std::string escaping = text;
  escaping.replace(text.find("own-1"), 5, "../x");
  EXPECT_THROW(static_cast<void>(comparison_in(escaping)), start_error);
}

TEST(saved_runs, loads_are_paired_by_their_options_and_service_times_are_not_ranked) {
  const comparison all =
      merged({run_of("before",
                     {users_load("request --size 64 --rate 1k", true), users_load("request")}, 100),
              run_of("after",
                     {users_load("request", true), users_load("request --rate 1k --size 64", true),
                      users_load("latency")},
                     25)});
  EXPECT_EQ(verdicts_of(all),
            (std::vector<std::string>{
                "request --size 64 --rate 1k, median: B is 4 times faster",
                "request --size 64 --rate 1k, p99: B is 4 times faster",
                "request --size 64 --rate 1k, CPU time: B needs 4 times less CPU time",
                "request: B is 4 times faster",
                "request, service time, median: not ranked: a closed loop hides stalls; add --rate",
                "request, service time, p99: not ranked: a closed loop hides stalls; add --rate",
                "request, CPU time: not ranked: no record of A",
                "latency, median: not ranked: no record of A",
                "latency, p99: not ranked: no record of A"}));
  EXPECT_EQ(rows_of(all)[2].cells[0].value, 2) << "a request is two messages";
}

TEST(saved_runs, two_single_loads_are_paired_with_a_warning_if_they_measure_the_same) {
  const saved_run before = run_of("before", {users_load("request --rate 1k")}, 100);
  EXPECT_EQ(merged({before, run_of("after", {users_load("request --rate 2k")}, 50)}).inequalities(),
            std::vector<std::string>{
                "the loads differ (before: request --rate 1k; after: request --rate 2k)"});
  for (const char* const other : {"request", "stream --rate 1k"})
    EXPECT_THROW(static_cast<void>(merged({before, run_of("after", {users_load(other)}, 50)})),
                 start_error);
}

TEST(run_conditions, a_verdict_on_writes_says_if_durability_differs_or_is_unknown) {
  const auto verdict = [](const char* command, std::optional<bool> one, std::optional<bool> other) {
    const std::string text =
        verdicts_of(merged({run_of("a", {users_load(command)}, 100, one),
                            run_of("b", {users_load(command)}, 50, other)}))[0];
    return text.substr(text.find("faster"));
  };
  EXPECT_EQ(verdict("stream --rate 1k", true, false), "faster (only A is durable)");
  EXPECT_EQ(verdict("kv --rate 1k", true, {}), "faster (durability of B unknown)");
  EXPECT_EQ(verdict("object --rate 1k", {}, {}), "faster (durability unknown)");
  EXPECT_EQ(verdict("stream --rate 1k", true, true), "faster");
  for (const char* const without_writes :
       {"stream --rate 1k --storage memory", "kv --rate 1k --puts 0", "request --rate 1k"})
    EXPECT_EQ(verdict(without_writes, true, false), "faster");
}

TEST(run_conditions, come_from_both_kinds_of_server) {
  const char* const own = R"({"server_id":"N","gomaxprocs":8,
      "wirebird":{"version":"0.9.0","workers":2,"idle":"sleep"}})";
  const auto durable = conditions_in(own, R"({"config":{"sync_interval":120000000000},
      "wirebird":{"durability":{"mode":"group_commit"}}})");
  EXPECT_EQ(durable->workers, 2U);
  EXPECT_EQ(durable->idle, "sleep");
  EXPECT_EQ(durable->is_durable, true);
  EXPECT_EQ(durable->sync_interval, "");
  const auto lazy = conditions_in(R"({"server_id":"N","gomaxprocs":8})",
                                  R"({"config":{"sync_interval":120000000000}})");
  EXPECT_EQ(lazy->workers, 8U);
  EXPECT_EQ(lazy->is_durable, false);
  EXPECT_EQ(lazy->sync_interval, "120s");
  EXPECT_EQ(conditions_in(own, "404")->is_durable, std::nullopt);
  EXPECT_FALSE(conditions_in("<html>", ""));
}

TEST(fixed_rate, what_a_round_could_not_send_counts_with_the_time_that_it_has_waited) {
  options run = *users_load("request --rate 1k --seconds 1 --warm-up 1").settings;
  const auto sum = std::make_unique<tally>();
  sum->unsent = 1500;
  count_unsent(run, *sum);
  EXPECT_EQ(sum->latency.count(), 1000U) << "the warm-up does not count";
  EXPECT_NEAR(seconds_of(sum->latency.percentile_ns(50)), 2.5, 0.03);
}

TEST(csv_file, quotes_its_fields_and_disarms_formulas) {
  EXPECT_EQ(csv_line(std::vector<std::string>{"a", "", "b,\"c\"", "=1+1"}),
            "a,,\"b,\"\"c\"\"\",'=1+1\r\n");
}

}  // namespace
}  // namespace wirebird::load
