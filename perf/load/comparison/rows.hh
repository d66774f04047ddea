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
  skipped,
  not_recorded,  ///< a saved run lacks the load, or its CPU time
};

/// Relative to the reference, between exact figures. ranking.hh names the winner of a row.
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
  std::string failure{};         ///< or why it was skipped

  // Of a load at a fixed rate.
  std::size_t rounds_kept_up = 0;
  std::size_t rounds_saturated = 0;         ///< at this rate or a lower one
  std::optional<flaw> saturation_defect{};  ///< that of at least half of those rounds

  verdict rank = verdict::none;
  std::optional<double> ratio{};  ///< to the reference
  bool is_within_noise = false;   ///< also in an invalid row

  /// Whether the server may be better than the figure, because the generator was the limit.
  [[nodiscard]] bool is_bound() const {
    return state == cell_state::measured && defect == flaw::generator_limit;
  }
};

/// Equal servers have separate ranges by chance in 10 % of the rows with three rounds, and in 0.8 %
/// with five. A gap of 5 % lowers that, and covers what two processes of one program differ by.
[[nodiscard]] inline bool lies_above(const table_cell& one, const table_cell& other) {
  return one.least > 1.05 * other.most;
}
inline constexpr std::size_t ranked_rounds_min = 3;

struct table_row {
  std::size_t load = 0;
  row_figure figure = row_figure::per_second;
  std::string title{};
  std::vector<table_cell> cells{};  ///< one for each server
  std::size_t reference = 0;        ///< the first server that has a figure
  std::string caveat{};             ///< that a verdict must add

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
