#include "perf/load/comparison/merging.hh"

#include "perf/load/comparison/circumstances.hh"
#include "perf/load/comparison/output.hh"
#include "perf/load/comparison/saved_run.hh"
#include "perf/load/comparison/table.hh"

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

namespace wirebird::load {

namespace {

/// `option`: such as " --rate 1k". returns: the same text for each spelling of a number or a time.
std::string in_plain_units(const std::string& option) {
  const std::size_t space = option.find(' ', 1);
  if (space == option.npos) return option;
  const std::string name = option.substr(0, space + 1), value = option.substr(space + 1);
  const bool is_time = name == " --seconds " || name == " --warm-up " || name == " --drain " ||
                       name == " --dedup-window ";
  try {
    return name + (is_time ? std::to_string(parse_duration(value, name))
                           : std::to_string(parse_quantity(value, name)));
  } catch (const start_error&) {
    return option;  // The value is a text.
  }
}

/// returns: the mode and each option with its value, in an order that ignores the user's.
std::multiset<std::string> options_in(const std::string& command) {
  std::multiset<std::string> parts;
  for (std::size_t at = 0; at < command.size();) {
    const std::size_t next = std::min(command.find(" --", at + 1), command.size());
    parts.insert(in_plain_units(command.substr(at, next - at)));
    at = next;
  }
  return parts;
}

bool is_same_load(const planned_load& one, const planned_load& other) {
  if (one.is_own != other.is_own) return false;
  return one.is_own ? options_in(one.command) == options_in(other.command)
                    : one.id == other.id && one.rate == other.rate;
}

/// Whether each run has one load, and all of these measure the same.
bool have_one_kind_of_load(const std::vector<saved_run>& runs) {
  const planned_load& first = runs.front().results.loads.front();
  return std::ranges::all_of(runs, [&first](const saved_run& each) {
    const planned_load& load = each.results.loads.front();
    return each.results.loads.size() == 1 && load.is_own && load.mode == first.mode &&
           (load.rate > 0) == (first.rate > 0);
  });
}

/// returns: for each load of `run`, its index among those of `all`, which gets the new ones.
std::vector<std::size_t> place_loads(const comparison& run, bool pairs_any, comparison& all) {
  std::vector<std::size_t> places;
  for (const planned_load& load : run.loads) {
    std::size_t place = 0;
    while (place < all.loads.size() && !pairs_any &&
           (!is_same_load(all.loads[place], load) || std::ranges::contains(places, place)))
      ++place;
    places.push_back(place);
    if (place == all.loads.size()) {
      all.loads.push_back(load);
      if (load.is_own) all.loads.back().id = "own-" + std::to_string(place + 1);
    }
    planned_load& joined = all.loads[place];
    joined.writes_to_disk |= load.writes_to_disk;
    for (const row_figure each : load.figures)
      if (!std::ranges::contains(joined.figures, each)) joined.figures.push_back(each);
  }
  return places;
}

/// Notes a difference, such as "the rounds differ (5 in before; 3 in after)".
void note_difference(const std::vector<saved_run>& runs, const std::string& what,
                     std::string (*text_of)(const comparison&), comparison& all) {
  std::set<std::string> distinct;
  std::vector<std::string> parts;
  parts.reserve(runs.size());
  for (const saved_run& each : runs)
    parts.push_back(each.directory + ": " + *distinct.insert(text_of(each.results)).first);
  if (distinct.size() > 1) all.differences.push_back(what + " (" + joined_text(parts, "; ") + ")");
}

}  // namespace

comparison merged(std::vector<saved_run> runs) {
  comparison all;
  all.mode = run_mode::report;
  const bool pairs_any = have_one_kind_of_load(runs);
  std::vector<std::vector<std::size_t>> places;
  std::size_t loads = 0, servers = 0;
  for (const saved_run& each : runs) {
    places.push_back(place_loads(each.results, pairs_any, all));
    loads += each.results.loads.size();
    servers += each.results.servers.size();
  }
  if (all.loads.size() == loads) throw start_error("the runs have no load in common");
  if (servers > compared_servers_max)
    throw start_error("the runs may have at most " + std::to_string(compared_servers_max) +
                      " servers in all");
  const auto has_first_load = [&all](const saved_run& each) {
    return is_same_load(each.results.loads.front(), all.loads.front());
  };
  if (pairs_any && !std::ranges::all_of(runs, has_first_load)) {
    note_difference(
        runs, "the loads differ", [](const comparison& run) { return run.loads.front().command; },
        all);
    all.loads.front().title = name_of(all.loads.front().mode);
  }
  note_difference(runs, "the generators differ", generator_text, all);
  note_difference(runs, "the streams differ", jetstream_text, all);
  for (std::size_t i = 0; i < runs.size(); ++i) {
    comparison& run = runs[i].results;
    all.was_interrupted |= run.was_interrupted;
    all.saved_runs.push_back(runs[i].directory + ", " + run.date + ": " + run.command + "; " +
                             generator_text(run) + "; rounds: " + rounds_text(run));
    for (compared_server& server : run.servers) {
      std::vector<load_series> series(all.loads.size());
      for (load_series& each : series) each.is_recorded = false;
      for (std::size_t load = 0; load < run.loads.size(); ++load)
        series[places[i][load]] = std::move(server.series[load]);
      server.series = std::move(series);
      server.letter = static_cast<char>('A' + all.servers.size());
      server.saved_in = runs[i].directory;
      all.servers.push_back(std::move(server));
    }
  }
  return all;
}

bool report_saved_runs(const options& settings) {
  if (settings.saved_runs.size() > compared_servers_max)
    throw start_error("report takes at most " + std::to_string(compared_servers_max) + " runs");
  std::vector<saved_run> runs;
  std::string command = "wirebird bench report";
  for (const std::string& each : settings.saved_runs) {
    const std::string shown = safe_text(each.substr(0, each.find_last_not_of('/') + 1), {});
    if (std::error_code missing; std::filesystem::equivalent(each, settings.output, missing))
      refuse("--output", shown, "the report would replace this run");
    try {
      runs.push_back({shown, comparison_in(read_result_file(each + "/" + saved_run_file))});
    } catch (const start_error& error) {
      throw start_error(shown + " has no saved run: " + saved_run_file + ": " + error.what());
    }
    command += " " + shown;
  }
  comparison all = merged(std::move(runs));
  all.command = command + safe_text(settings.shown_options, {});
  all.date = date_text();
  present(all, output_directory(settings), settings);
  return all.is_complete();
}

}  // namespace wirebird::load
