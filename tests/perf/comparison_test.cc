// The verdicts and the outputs of `bench compare`, on given figures.
#include "perf/load/comparison/circumstances.hh"
#include "perf/load/comparison/data_files.hh"
#include "perf/load/comparison/page.hh"
#include "perf/load/comparison/rows.hh"
#include "perf/load/comparison/table.hh"
#include "perf/load/wire/client_set.hh"
#include "tests/perf/given_comparison.hh"

#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::load {
namespace {

TEST(comparison_rows, have_medians_ranges_and_a_ratio) {
  given_comparison given(ticks_load);
  given.add_rates(0, {510'000, 990'000, 534'000});
  given.add_rates(1, {3'210'000, 3'100'000, 3'340'000});
  EXPECT_EQ(given.line(),
            (std::vector<std::string>{"ticks", "530 k (510–990)", "3.2 M (3.1–3.3)", "6× better"}));
}

TEST(comparison_rows, ranges_that_overlap_or_nearly_touch_are_noise) {
  for (const double least : {90.0, 124.0, 127.0}) {
    given_comparison given(ticks_load);
    given.add_rates(0, {100, 110, 120});
    given.add_rates(1, {least, 200, 210});
    EXPECT_EQ(given.cell(1).rank, least < 126 ? verdict::within_noise : verdict::better);
  }
}

TEST(comparison_rows, equal_servers_are_within_the_noise_in_nine_of_ten_rows) {
  std::mt19937 dice(1);
  for (const double deviation : {0.01, 0.1, 0.7}) {
    for (const int rounds : {3, 5}) {
      std::lognormal_distribution<double> rate(10, deviation);
      int ranked = 0;
      for (int row = 0; row < 200; ++row) {
        given_comparison given(ticks_load);
        for (int i = 0; i < 2 * rounds; ++i) given.add_rates(i < rounds ? 0 : 1, {rate(dice)});
        ranked += given.cell(1).rank == verdict::within_noise ? 0 : 1;
      }
      EXPECT_LE(ranked, rounds == 5 ? 5 : 20) << deviation;
    }
  }
}

TEST(comparison_rows, two_rounds_rank_no_server) {
  given_comparison given(ticks_load);
  given.add_rates(0, {100, 100});
  given.add_rates(1, {900, 900});
  EXPECT_EQ(given.line().back(), "9× too few rounds");
}

TEST(comparison_rows, a_delay_of_one_millisecond_shows) {
  given_comparison given(ladder_load);
  for (const int microseconds : {40, 90, 55, 300, 60}) {
    given.add_latency(0, microseconds);
    given.add_latency(1, microseconds + 1000);
  }
  EXPECT_EQ(given.line()[2], "1.1 ms (1–1.3)");
  EXPECT_EQ(given.cell(1, 0).rank, verdict::worse);
  EXPECT_EQ(given.cell(1, 1).rank, verdict::worse);
}

TEST(comparison_rows, a_percentile_is_that_of_the_merged_rounds) {
  given_comparison given(ladder_load);
  for (const int microseconds : {10, 10, 9000}) given.add_latency(0, microseconds);
  EXPECT_NEAR(given.cell(0, 0).value, 10, 0.1);
  EXPECT_EQ(given.cell(0, 1).value, 9000);
}

TEST(comparison_rows, a_percentile_of_too_few_samples_is_left_out) {
  given_comparison given(ladder_load);
  given.add_latency(0, 10, 299);
  EXPECT_EQ(given.cell(0, 0).state, cell_state::measured);
  EXPECT_EQ(given.cell(0, 1).state, cell_state::too_few_samples);
}

TEST(comparison_rows, an_invalid_figure_is_marked_and_its_row_has_no_ratio) {
  given_comparison given(ticks_load, 3);
  given.add_rates(0, {100, 100, 100});
  given.add_rates(1, {500, 500, 500});
  given.add_rates(2, {900, 900}, flaw::generator_starved);
  given.add_rates(2, {900});
  EXPECT_EQ(given.line(), (std::vector<std::string>{"ticks", "100 (100–100)", "500 (500–500)",
                                                    "900 (900–900) [1]", "invalid", "invalid"}));
  EXPECT_FALSE(given.cell(1).ratio);
  EXPECT_TRUE(given.all.is_complete());
  given.add_rates(2, {900, 900});  // now the median comes from sound rounds
  EXPECT_EQ(given.cell(2).rank, verdict::better);
}

TEST(comparison_rows, a_fault_spoils_only_its_own_server) {
  given_comparison given(ticks_load, 3);
  for (std::size_t server = 0; server < 3; ++server) given.add_rates(server, {100, 101, 102});
  report lossy;
  lossy.fault("7 messages lost");
  given.add(0, lossy);
  const table_texts texts = texts_of(given.all, rows_of(given.all));
  EXPECT_EQ(texts.lines[0][1], "failed [1]");
  EXPECT_EQ(given.line().back(), "1× within the noise (to B)");
  EXPECT_EQ(texts.notes, std::vector<std::string>{"[1] A has failed: 7 messages lost"});
  EXPECT_FALSE(given.all.is_complete());
}

TEST(comparison_rows, a_saturated_server_shows_its_rate_and_is_no_fault) {
  given_comparison given(ladder_load);
  given.add_rates(0, {60'000, 62'000, 99'000});
  given.all.servers[1].series[0].rounds_left_out = 3;
  EXPECT_EQ(given.line(), (std::vector<std::string>{"latency, median", "saturated at 61 k/s",
                                                    "beyond saturation", ""}));
  EXPECT_TRUE(given.all.is_complete());
}

TEST(comparison_output, the_columns_name_their_servers) {
  given_comparison given(ticks_load, 3);
  for (compared_server& each : given.all.servers) {
    each.url = "new:4222";
    each.program = "Wirebird 1";
    each.nodes.resize(1);
  }
  given.all.servers[0].name = "east";
  for (int i = 0; i < 100; ++i) given.all.servers[2].name += "ö";
  const std::vector<std::string> header = texts_of(given.all, rows_of(given.all)).header;
  EXPECT_EQ(header[1], "A: Wirebird 1 (east)");
  EXPECT_EQ(header[2], "B: Wirebird 1 (new:4222)");
  EXPECT_TRUE(header[3].ends_with("öö…"));
  EXPECT_EQ(width_of(header[3]), 44U);
}

TEST(comparison_plan, each_thread_and_a_local_server_need_a_cpu) {
  EXPECT_FALSE(cpu_shortage(2, {2, 2}, false));
  EXPECT_FALSE(cpu_shortage(1, {1, 2}, true));
  EXPECT_TRUE(cpu_shortage(3, {2, 2}, false));
  EXPECT_TRUE(cpu_shortage(2, {2, 2}, true));
  EXPECT_NE(cpu_shortage(1, {0.5, 64}, false).value_or("").find("only 0.5 CPU."),
            std::string::npos);
}

TEST(comparison_output, numbers_have_two_significant_digits) {
  EXPECT_EQ(rounded_text(996'000, quantity_kind::rate), "1 M");
  EXPECT_EQ(rounded_text(17'449, quantity_kind::rate), "17 k");
  EXPECT_EQ(rounded_text(46.1, quantity_kind::microseconds), "46 µs");
  EXPECT_EQ(rounded_text(0.0871, quantity_kind::plain), "0.087");
  EXPECT_EQ(rounded_text(0, quantity_kind::rate), "0");
}

TEST(comparison_output, a_servers_text_loses_control_characters_and_secrets) {
  const std::vector<std::string> secrets{"open", "open sesame"};
  EXPECT_EQ(safe_text("\x1b[2J größe \xff\xc2\x9b open sesame!", secrets),
            "\\x1b[2J größe \\xff\\xc2\\x9b REDACTED!");
  EXPECT_LE(safe_text(std::string(5000, '\1'), {}).size(), 300U);
}

TEST(comparison_output, a_secret_that_was_cut_or_escaped_is_removed_too) {
  const std::vector<std::string> secrets{"token-" + std::string(200, 'x'), "a\\b", "größer als"};
  for (const std::string& each : secrets) {
    const std::string line = "-ERR " + each;
    EXPECT_EQ(safe_text(excerpt_of(line), secrets), "-ERR REDACTED");
    EXPECT_EQ(safe_text(excerpt_of(line, 13), secrets), "-ERR REDACTED");
    EXPECT_EQ(safe_text(line.substr(0, 13), secrets), "-ERR REDACTED");
  }
  EXPECT_EQ(safe_text("no token-x", secrets), "no token-x");
}

TEST(comparison_output, the_page_has_no_markup_of_a_server_and_no_broken_number) {
  given_comparison given(ladder_load);
  given.add_latency(0, 0);
  given.all.servers[0].name = "</text><script>";
  given.all.servers[1].series[0].failure = "<script>";
  const auto rows = rows_of(given.all);
  const std::string page = page_of(given.all, rows, texts_of(given.all, rows));
  for (const char* const wrong : {"<script", "nan", "inf"})
    EXPECT_EQ(page.find(wrong), page.npos) << wrong;
  EXPECT_NE(page.find("&#60;script&#62;"), page.npos);
}

TEST(comparison_output, a_caption_names_only_what_the_chart_has) {
  given_comparison given(ladder_load);
  given.add_latency(0, 10);
  const auto page = [&given] {
    const auto rows = rows_of(given.all);
    return page_of(given.all, rows, texts_of(given.all, rows));
  };
  for (const char* const part : {"band", "Hollow", "Open bar"}) EXPECT_FALSE(page().contains(part));
  given.add_rates(1, {60'000});
  EXPECT_TRUE(page().contains("Vertical band"));
}

TEST(comparison_output, the_percentile_file_has_the_format_of_hdr_histogram) {
  histogram spans;
  for (int i = 0; i < 9; ++i) spans.record(100);
  spans.record(2100);
  const std::string file = percentile_file_of(spans);
  EXPECT_TRUE(
      file.starts_with("       Value     Percentile TotalCount 1/(1-Percentile)\n\n"
                       "       0.100 0.000000000000          9           1.00\n"));
  EXPECT_NE(file.find("       2.100 1.000000000000         10\n"
                      "#[Mean    =        0.300, StdDeviation   =        0.600]\n"
                      "#[Max     =        2.100, Total count    =           10]\n"),
            file.npos);
}

TEST(comparison_plan, takes_about_three_minutes_by_default) {
  for (const std::size_t servers : {2U, 3U}) {
    options settings;
    settings.mode = run_mode::compare;
    settings.compared_urls.resize(servers);
    settings.duration = 0;
    settings.warm_up = -1;
    EXPECT_NEAR(plan_times(settings, plan_loads(settings, 1)).total_seconds, 180, 5);
  }
}

}  // namespace
}  // namespace wirebird::load
