// The loads of a comparison, and the time that each run gets. A built-in load is a command line,
// exactly like one of --load.
#pragma once

#include "perf/load/option_rules.hh"
#include "perf/load/options.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::load {

/// What a row of the table shows. All but the first are times in microseconds.
enum class row_figure : std::uint8_t {
  per_second,
  median,
  p99,
  first_arrival,
  median_arrival,
  last_arrival,
  service_median,
  service_p99,
  cpu_time,
  longest_pause,
  run_time
};

struct figure_names {
  std::string_view key;     ///< in JSON and CSV
  std::string_view suffix;  ///< of the row's title
};
/// In the order of row_figure.
inline constexpr std::array<figure_names, 11> all_figures{
    {{"per_second", ""},
     {"latency_p50_us", ", median"},
     {"latency_p99_us", ", p99"},
     {"first_arrival_us", ", first"},
     {"median_arrival_us", ", median"},
     {"last_arrival_us", ", last"},
     {"service_time_p50_us", ", service time, median"},
     {"service_time_p99_us", ", service time, p99"},
     {"cpu_time_us", ", CPU time"},
     {"longest_pause_us", ", longest pause"},
     {"run_time_us", ", time taken"}}};

[[nodiscard]] constexpr const figure_names& names_of(row_figure figure) {
  return all_figures.at(static_cast<std::size_t>(figure));
}
[[nodiscard]] constexpr bool is_service_time(row_figure figure) {
  return figure == row_figure::service_median || figure == row_figure::service_p99;
}
/// returns: which percentile of a run's histogram the figure is, if it is one.
[[nodiscard]] constexpr std::optional<double> percentile_of(row_figure figure) {
  if (figure == row_figure::median || figure == row_figure::service_median) return 50;
  if (figure == row_figure::p99 || figure == row_figure::service_p99) return 99;
  return std::nullopt;
}

/// Invariant: only a load with a `rate` has the figures of latency and of arrivals. The two runs of
/// a built-in JetStream load share their `id` and `title`, and only one of them has a rate.
struct planned_load {
  std::string id{};  ///< in JSON and in file names
  std::string title{};
  std::string pace{};     ///< such as " at 1 k/s", where the title lacks it
  std::string command{};  ///< the mode and its options, without secrets
  run_mode mode = run_mode::throughput;
  double rate = 0;  ///< 0: closed loop
  std::vector<row_figure> figures{};
  std::uint32_t jetstream_clients = 0;
  bool is_own = false;  ///< the user has given it
  bool writes_to_disk = false;
  std::shared_ptr<const options> settings{};  ///< null in a saved run

  [[nodiscard]] bool is_jetstream() const { return (bit(mode) & storing) != 0; }
  [[nodiscard]] bool is_ladder_step() const { return !is_own && mode == run_mode::latency; }
  [[nodiscard]] bool is_fanout() const { return !is_own && mode == run_mode::fanout; }
};

struct run_times {
  nanoseconds warm_up = 0;
  nanoseconds duration = 0;
  double total_seconds = 0;  ///< of the whole comparison, as an estimate
};

/// `command`: as for --load. throws: start_error.
[[nodiscard]] planned_load built_in_load(const options& comparison, const std::string& id,
                                         const std::string& title, const std::string& command);
/// `addresses_max`: the longest list of all contenders, so that each gets the same clients.
/// returns: the user's loads, and then those of --loads. The ladder's steps have rising rates. A
/// single mode is its own only load.
[[nodiscard]] std::vector<planned_load> plan_loads(const options&, std::size_t addresses_max);
/// Divides three minutes among the runs, unless the options give the times.
[[nodiscard]] run_times plan_times(const options&, const std::vector<planned_load>&);
/// `server`: the options of the command, after prepare_access() for one server.
[[nodiscard]] options options_for(const planned_load&, const run_times&, const options& server);

}  // namespace wirebird::load
