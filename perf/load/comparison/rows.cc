#include "perf/load/comparison/rows.hh"

#include "perf/load/figures/percentiles.hh"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

namespace wirebird::load {

namespace {

double median_of(std::vector<double> values) {
  std::ranges::sort(values);
  return (values[values.size() / 2] + values[(values.size() - 1) / 2]) / 2;
}

std::optional<flaw> usual_defect(const std::vector<round_result>& rounds) {
  std::vector<flaw> found;
  for (const round_result& each : rounds)
    if (each.defect) found.push_back(*each.defect);
  if (found.empty() || 2 * found.size() < rounds.size()) return std::nullopt;
  return std::ranges::max(found, {}, [&](flaw kind) { return std::ranges::count(found, kind); });
}

table_cell cell_of(const load_series& series, row_figure figure) {
  if (!series.is_recorded) return {.state = cell_state::not_recorded};
  if (!series.failure.empty()) return {.state = cell_state::failed, .failure = series.failure};
  if (!series.skipped.empty()) return {.state = cell_state::skipped, .failure = series.skipped};
  if (series.rounds.empty())
    return {.state = series.rounds_left_out > 0 ? cell_state::left_out : cell_state::not_measured};
  table_cell cell{.state = cell_state::measured, .defect = usual_defect(series.rounds)};
  const auto saturated = static_cast<std::size_t>(
      std::ranges::count(series.rounds, true, &round_result::is_saturated));
  if (2 * (saturated + series.rounds_left_out) > series.rounds.size() + series.rounds_left_out) {
    if (saturated == 0) return {.state = cell_state::left_out};
    cell.state = cell_state::saturated;
    figure = row_figure::per_second;
  }
  for (const round_result& each : series.rounds) {
    if (cell.state == cell_state::saturated && !each.is_saturated) continue;
    const auto value = each.figures.find(figure);
    if (value == each.figures.end())
      return {
          .state = percentile_of(figure) ? cell_state::too_few_samples : cell_state::not_recorded,
          .defect = cell.defect};
    cell.rounds.push_back(value->second);
  }
  cell.least = std::ranges::min(cell.rounds);
  cell.most = std::ranges::max(cell.rounds);
  const std::optional<double> percent = percentile_of(figure);
  cell.value =
      percent ? microseconds_of(series.latency.percentile_ns(*percent)) : median_of(cell.rounds);
  return cell;
}

/// `first_step`: the lowest one of a ladder, or else the same load.
void count_saturation(const compared_server& server, std::size_t first_step, std::size_t step,
                      table_cell& cell) {
  std::vector<round_result> saturated;
  for (std::size_t load = first_step; load <= step; ++load)
    std::ranges::copy_if(server.series[load].rounds, std::back_inserter(saturated),
                         &round_result::is_saturated);
  cell.rounds_kept_up = static_cast<std::size_t>(
      std::ranges::count(server.series[step].rounds, false, &round_result::is_saturated));
  cell.rounds_saturated =
      server.series[step].rounds.size() - cell.rounds_kept_up + server.series[step].rounds_left_out;
  cell.saturation_defect = usual_defect(saturated);
}

void rank_cells(table_row& row) {
  const auto first = std::ranges::find(row.cells, cell_state::measured, &table_cell::state);
  if (first == row.cells.end()) return;
  row.reference = static_cast<std::size_t>(first - row.cells.begin());
  if (is_service_time(row.figure)) return;
  const bool is_invalid = std::ranges::any_of(row.cells, [](const table_cell& each) {
    return each.state == cell_state::measured && each.defect;
  });
  for (auto cell = first + 1; cell != row.cells.end(); ++cell) {
    if (cell->state != cell_state::measured) continue;
    const bool is_higher = lies_above(*cell, *first);
    const bool is_lower = lies_above(*first, *cell);
    const bool has_rounds =
        std::min(cell->rounds.size(), first->rounds.size()) >= ranked_rounds_min;
    cell->is_within_noise = has_rounds && !is_higher && !is_lower;
    if (!is_invalid && first->value > 0) cell->ratio = cell->value / first->value;
    if (is_invalid)
      cell->rank = verdict::invalid;
    else if (!has_rounds)
      cell->rank = verdict::too_few_rounds;
    else if (cell->is_within_noise)
      cell->rank = verdict::within_noise;
    else if (is_higher == (row.figure == row_figure::per_second))
      cell->rank = verdict::better;
    else
      cell->rank = verdict::worse;
  }
}

}  // namespace

std::vector<table_row> rows_of(const comparison& all) {
  std::vector<table_row> rows;
  std::size_t first_step = 0;
  for (std::size_t load = 0; load < all.loads.size(); ++load) {
    const planned_load& what = all.loads[load];
    // The first step stays, so that it can say why there is no ladder.
    const bool is_later_step =
        what.is_ladder_step() && load > 0 && all.loads[load - 1].is_ladder_step();
    if (!is_later_step) first_step = load;
    const auto has_something = [load](const compared_server& server) {
      const load_series& series = server.series[load];
      return !series.rounds.empty() ||
             (!series.failure.empty() && server.series[load - 1].failure.empty());
    };
    if (is_later_step && std::ranges::none_of(all.servers, has_something)) continue;
    for (const row_figure figure : what.figures) {
      table_row row{load, figure, what.title + std::string(names_of(figure).suffix) + what.pace};
      if (what.writes_to_disk) row.caveat = all.durability_caveat();
      for (const compared_server& server : all.servers) {
        row.cells.push_back(cell_of(server.series[load], figure));
        if (what.rate > 0) count_saturation(server, first_step, load, row.cells.back());
      }
      rank_cells(row);
      rows.push_back(std::move(row));
    }
  }
  return rows;
}

std::string_view name_of(cell_state state) {
  constexpr std::array names{"measured", "saturated",    "beyond saturation", "too few samples",
                             "failed",   "not measured", "skipped",           "not recorded"};
  return names.at(static_cast<std::size_t>(state));
}

std::string_view name_of(verdict rank) {
  constexpr std::array names{"",       "better", "worse", "within the noise", "too few rounds",
                             "invalid"};
  return names.at(static_cast<std::size_t>(rank));
}

std::string_view name_of(flaw kind) {
  constexpr std::array names{"another sender used the subject", "the generator lacked CPU time",
                             "the generator was the limit"};
  return names.at(static_cast<std::size_t>(kind));
}

}  // namespace wirebird::load
