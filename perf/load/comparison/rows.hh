// Turns the rounds of a comparison into the rows of its table, and decides which differences count.
#pragma once

#include "perf/load/comparison/results.hh"
#include "perf/load/comparison/texts.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::load {

enum class cell_state : std::uint8_t {
  measured,
  saturated,  ///< the figure is the rate that the server has delivered
  left_out,   ///< a lower rate was too much
  too_few_samples,
  failed,
  not_measured,  ///< before the interruption
};

enum class verdict : std::uint8_t {
  none,  ///< the reference itself, or there is nothing to compare
  better,
  worse,
  within_noise,
  too_few_rounds,
  invalid,  ///< a figure of the row is
};

struct table_cell {
  cell_state state = cell_state::not_measured;
  /// The median of the rounds' rates, or the percentile of their merged histogram.
  double value = 0;
  std::vector<double> rounds{};
  double least = 0;  ///< of the rounds
  double most = 0;
  std::optional<flaw> defect{};  ///< that of at least half of the rounds
  std::string failure{};

  verdict rank = verdict::none;
  std::optional<double> ratio{};  ///< to the reference
  bool is_within_noise = false;   ///< also in an invalid row
};

enum class row_figure : std::uint8_t { per_second, median, p99 };

struct table_row {
  std::size_t load = 0;
  row_figure figure = row_figure::per_second;
  std::string title{};
  std::vector<table_cell> cells{};  ///< one for each server
  std::size_t reference = 0;        ///< the first server that has a figure

  [[nodiscard]] quantity_kind kind() const {
    return figure == row_figure::per_second ? quantity_kind::rate : quantity_kind::microseconds;
  }
};

/// Leaves out the steps of the ladder that no server has reached.
[[nodiscard]] std::vector<table_row> rows_of(const comparison&);

[[nodiscard]] std::string_view name_of(cell_state);
[[nodiscard]] std::string_view name_of(verdict);
[[nodiscard]] std::string_view name_of(flaw);

}  // namespace wirebird::load
