// A comparison whose rounds a test gives.
#pragma once

#include "perf/load/comparison/rows.hh"
#include "perf/load/comparison/table.hh"

#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::load {

inline planned_load given_load(const std::string& title, const std::string& command) {
  return built_in_load({}, title, title, command);
}
inline const planned_load ticks_load = given_load("ticks", "ticks");
inline const planned_load ladder_load = given_load("latency", "latency");

struct given_comparison {
  explicit given_comparison(const planned_load& load, std::size_t servers = 2) {
    all.loads = {load};
    all.servers.resize(servers);
    for (std::size_t i = 0; i < servers; ++i) {
      all.servers[i].letter = static_cast<char>('A' + i);
      all.servers[i].series.resize(1);
    }
  }
  void add(std::size_t server, const report& run) {
    all.servers[server].series.back().add(all.loads.back(), run);
  }
  void add_rates(std::size_t server, std::initializer_list<double> rates,
                 std::optional<flaw> defect = {}) {
    for (const double rate : rates) {
      report run;
      run.add("delivered_per_second", rate);
      run.add("measured_seconds", 1.0);
      if (defect) run.warn(*defect, "");
      add(server, run);
    }
  }
  void add_latency(std::size_t server, std::int64_t microseconds, int samples = 1000) {
    histogram spans;
    for (int i = 0; i < samples; ++i) spans.record(1000 * microseconds);
    report run;
    run.add("delivered_per_second", all.loads.back().rate);
    run.keep_latency(spans);
    add(server, run);
  }
  [[nodiscard]] table_cell cell(std::size_t server, std::size_t row = 0) const {
    return rows_of(all).at(row).cells.at(server);
  }
  /// The title, the figures and the ratios.
  [[nodiscard]] std::vector<std::string> line(std::size_t row = 0) const {
    std::vector<std::string> texts = texts_of(all, rows_of(all), true).lines.at(row);
    texts.pop_back();
    return texts;
  }
  [[nodiscard]] std::string verdict_of(std::size_t row = 0) const {
    return texts_of(all, rows_of(all)).lines.at(row).back();
  }
  /// Further rounds belong to this load.
  void add_load(const planned_load& load) {
    all.loads.push_back(load);
    for (compared_server& each : all.servers) each.series.emplace_back();
  }

  comparison all;
};

}  // namespace wirebird::load
