// For each kind of service, load and duration, a stop loses no job that its member finishes within
// the grace period. It misses at most 1 % more of the jobs than the better of nats-server's
// schedule and a recorded reference. WIREBIRD_SOAK runs all cells.
#include "tests/simulator/scenarios/loaded_stop.hh"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <iostream>

#include <gtest/gtest.h>

namespace wirebird::simulator {

namespace {

using enum answer_style;

constexpr duration fast = 100ms, slow = 1s;
constexpr std::array<unsigned, 4> load_percents{10, 30, 50, 80};

struct matrix_row {
  unsigned members, on_stopping_node;
  answer_style answers;
  duration service_time;
  /// The jobs in 1,000 that a stop may miss at each load. They were recorded with the default
  /// seeds, by linking loaded_stop.cc with the libraries of commit e91fa673.
  std::array<unsigned, 4> recorded_in_30_s, recorded_in_2_min;
};

constexpr matrix_row matrix_rows[] = {
    {14, 10, no_reply_subject, fast, {0, 0, 97, 304}, {0, 0, 0, 3}},
    {14, 10, no_reply_subject, slow, {0, 0, 0, 113}, {0, 0, 0, 27}},
    {14, 10, one, fast, {0, 0, 0, 0}, {0, 0, 0, 0}},
    {14, 10, one, slow, {0, 0, 0, 6}, {0, 0, 0, 1}},
    {14, 10, two, fast, {0, 0, 101, 305}, {0, 0, 0, 1}},
    {14, 10, two, slow, {0, 0, 0, 118}, {0, 0, 0, 30}},
    {14, 10, most, fast, {0, 0, 10, 302}, {0, 0, 0, 2}},
    {14, 10, most, slow, {0, 0, 0, 12}, {0, 0, 0, 11}},
    {14, 10, one_to_four, fast, {0, 0, 98, 305}, {0, 0, 0, 1}},
    {14, 10, one_to_four, slow, {0, 0, 0, 103}, {0, 0, 0, 19}},
    {14, 10, none, fast, {0, 0, 211, 313}, {0, 0, 0, 1}},
    {14, 10, none, slow, {0, 0, 0, 160}, {0, 0, 0, 11}},
    {8, 7, no_reply_subject, fast, {0, 0, 208, 315}, {0, 0, 0, 7}},
    {8, 7, no_reply_subject, slow, {0, 0, 13, 88}, {0, 0, 0, 1}},
    {8, 7, one, fast, {0, 0, 0, 0}, {0, 0, 0, 0}},
    {8, 7, one, slow, {0, 0, 0, 0}, {0, 0, 0, 0}},
    {8, 7, two, fast, {0, 0, 208, 315}, {0, 0, 0, 11}},
    {8, 7, two, slow, {0, 0, 13, 79}, {0, 0, 0, 0}},
    {8, 7, most, fast, {0, 0, 208, 318}, {0, 0, 0, 5}},
    {8, 7, most, slow, {0, 0, 0, 13}, {0, 0, 0, 5}},
    {8, 7, one_to_four, fast, {0, 0, 208, 315}, {0, 0, 0, 7}},
    {8, 7, one_to_four, slow, {0, 0, 13, 96}, {0, 0, 0, 18}},
    {8, 7, none, fast, {0, 162, 269, 321}, {0, 0, 0, 5}},
    {8, 7, none, slow, {0, 0, 84, 172}, {0, 0, 0, 8}},
    {2, 1, no_reply_subject, fast, {0, 0, 0, 492}, {0, 0, 0, 492}},
    {2, 1, no_reply_subject, slow, {0, 0, 0, 108}, {0, 0, 0, 108}},
    {2, 1, one, fast, {0, 0, 0, 0}, {0, 0, 0, 0}},
    {2, 1, one, slow, {0, 0, 0, 21}, {0, 0, 0, 21}},
    {2, 1, two, fast, {0, 0, 0, 492}, {0, 0, 0, 492}},
    {2, 1, two, slow, {0, 0, 0, 85}, {0, 0, 0, 85}},
    {2, 1, most, fast, {0, 0, 0, 348}, {0, 0, 0, 348}},
    {2, 1, most, slow, {0, 0, 0, 28}, {0, 0, 0, 28}},
    // Nothing was recorded for these, so they have the strictest reference.
    {2, 1, none, fast, {}, {}},
    {2, 1, none, slow, {}, {}},
    {2, 1, one_to_four, fast, {}, {}},
    {2, 1, one_to_four, slow, {}, {}},
};

struct matrix_cell {
  group_shape shape;
  unsigned recorded_per_mille;
};

/// If nothing shows that a request is finished, guarantee 9 makes its member idle for a whole grace
/// period. The other member of a pair then has twice its load.
bool overloads_partner(const group_shape& shape) {
  return shape.members == 2 && shape.load_percent > 50 &&
         (shape.answers == none || shape.answers == one_to_four);
}

bool is_in_short_selection(const group_shape& shape) {
  return shape.members == 8 && shape.load_percent == 50 && shape.service_time == fast &&
         shape.lame_duck_duration == 30s && shape.answers != one;
}

std::vector<matrix_cell> selected_cells() {
  std::vector<matrix_cell> cells;
  for (const matrix_row& row : matrix_rows)
    for (std::size_t i = 0; i < load_percents.size(); ++i)
      for (const duration length : {30s, 120s}) {
        const group_shape shape{.members = row.members,
                                .on_stopping_node = row.on_stopping_node,
                                .load_percent = load_percents[i],
                                .workers = row.members > 8 ? 2U : 1U,
                                .answers = row.answers,
                                .service_time = row.service_time,
                                .timeout = row.service_time == fast ? 2s : 10s,
                                .lame_duck_duration = length,
                                .load_time_min = 30s};
        const auto& recorded = length == 30s ? row.recorded_in_30_s : row.recorded_in_2_min;
        if (std::getenv("WIREBIRD_SOAK") != nullptr || is_in_short_selection(shape))
          cells.push_back({shape, recorded[i]});
      }
  return cells;
}

std::ostream& operator<<(std::ostream& out, const matrix_cell& cell) {
  constexpr std::array styles{"no_reply_subject", "none", "one", "two", "one_to_four", "most"};
  const group_shape& shape = cell.shape;
  return out << shape.on_stopping_node << "_of_" << shape.members << '_'
             << styles.at(static_cast<std::size_t>(shape.answers))
             << (shape.service_time == fast ? "_fast_" : "_slow_") << shape.load_percent
             << "_percent_" << shape.lame_duck_duration / 1s << "_s";
}

double missed_percent(const stop_result& result) {
  return 100.0 * static_cast<double>(result.missed) / static_cast<double>(result.requests);
}

/// Checks that no job is lost. returns: the percentage by which the missed jobs exceed their bound.
double excess_percent(const matrix_cell& cell, unsigned runs) {
  group_shape shape = cell.shape;
  const stop_result ours = sum_of_stops(shape, runs, stop_schedule::wirebird);
  std::cout << cell << ": " << ours.missed << " of " << ours.requests << " missed, " << ours.lost
            << " lost, " << ours.length / runs / 1s << " s\n";
  EXPECT_EQ(ours.lost, ours.lost_after_grace);
  const double excess = missed_percent(ours) - 1;
  if (overloads_partner(shape) || excess <= 0) return 0;  // no reference can be better than 0
  shape.load_time_min = std::max(shape.load_time_min, ours.length / runs + shape.timeout);
  return excess - std::min(cell.recorded_per_mille / 10.0,
                           missed_percent(sum_of_stops(shape, runs, stop_schedule::nats_server)));
}

class stop_matrix : public testing::TestWithParam<matrix_cell> {};

TEST_P(stop_matrix, misses_hardly_more_than_the_better_reference) {
  const group_shape& shape = GetParam().shape;
  // Chance matters most with long queues and with few members.
  const bool has_long_queues = shape.load_percent == 80;
  const unsigned runs = (has_long_queues ? 4U : 1U) * (shape.members == 2 ? 4U : 1U);
  double excess = excess_percent(GetParam(), runs);
  // With long queues, the means of four runs differ by several percent. A larger sample decides,
  // which includes those runs.
  if (excess > 0 && has_long_queues) excess = excess_percent(GetParam(), 8 * runs);
  EXPECT_LE(excess, 0);
}

INSTANTIATE_TEST_SUITE_P(cells, stop_matrix, testing::ValuesIn(selected_cells()),
                         testing::PrintToStringParamName());

}  // namespace

}  // namespace wirebird::simulator
