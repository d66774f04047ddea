#include "perf/load/comparison/data_files.hh"

#include "perf/load/comparison/ranking.hh"
#include "perf/load/comparison/summary.hh"
#include "perf/load/figures/csv.hh"
#include "perf/load/figures/percentiles.hh"
#include "protocol/json_writer.hh"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <utility>

namespace wirebird::load {

namespace {

void add_cell(protocol::json_text& json, const table_cell& cell, const compared_server& server,
              const planned_load& load, const load_series& series) {
  json.begin_object();
  json.add("server", std::string(1, server.letter));
  json.add("state", name_of(cell.state));
  json.add_unless_empty(cell.state == cell_state::skipped ? "reason" : "failure", cell.failure);
  if (cell.defect) json.add("invalid", name_of(*cell.defect));
  if (!cell.rounds.empty()) {
    json.add(cell.state == cell_state::saturated ? "delivered_per_second" : "median", cell.value);
    json.add("min", cell.least);
    json.add("max", cell.most);
    std::string rounds;
    for (const double each : cell.rounds)
      rounds.append(rounds.empty() ? "" : ", ").append(protocol::json_number(each));
    json.add_json("rounds", "[" + rounds + "]");
  }
  json.add_unless_zero("latency_samples", series.latency.count());
  if (load.is_jetstream() && !series.rounds.empty()) {
    std::string counts;
    for (const round_result& each : series.rounds)
      counts.append(counts.empty() ? "" : ", ").append(std::to_string(each.clients_on_leader));
    json.add("clients", load.jetstream_clients);
    json.add_json("clients_on_leader", "[" + counts + "]");
  }
  if (cell.ratio) json.add("ratio", *cell.ratio);
  if (cell.rank != verdict::none) {
    json.add("verdict", name_of(cell.rank));
    json.add("within_noise", cell.is_within_noise);
  }
  json.end_object();
}

void add_ranking(protocol::json_text& json, const table_row& row) {
  constexpr std::array outcomes{"won", "tied", "unranked"};
  const ranking ranked = ranking_of(row);
  json.begin_object("ranking");
  json.add("outcome", outcomes.at(static_cast<std::size_t>(ranked.result)));
  json.add("text", verdict_text(row, ranked));
  if (ranked.result == outcome::unranked) json.add("reason", ranked.reason);
  if (ranked.result != outcome::unranked) json.add_unless_empty("caveat", row.caveat);
  if (ranked.result == outcome::won) {
    if (ranked.leaders.size() == 1) json.add("winner", letters_of(ranked.leaders));
    json.begin_array("leaders");
    for (const std::size_t each : ranked.leaders) json.element(letters_of({&each, 1}));
    json.end_array();
    json.add("runner_up", letters_of({&ranked.losers.front().server, 1}));
    if (const auto factor = ranked.losers.front().factor) {
      json.add("factor", *factor);
      json.add("lower_bound", ranked.is_lower_bound);
    }
  }
  json.end_object();
}

void add_row(protocol::json_text& json, const comparison& all, const table_row& row) {
  json.begin_object();
  json.add("load", all.loads[row.load].id);
  json.add("title", row.title);
  json.add("figure", names_of(row.figure).key);
  json.add("command", all.loads[row.load].command);
  if (const double rate = all.loads[row.load].rate; rate > 0) json.add("wanted_per_second", rate);
  json.add("reference", std::string(1, all.servers[row.reference].letter));
  json.begin_array("results");
  for (std::size_t i = 0; i < row.cells.size(); ++i)
    add_cell(json, row.cells[i], all.servers[i], all.loads[row.load],
             all.servers[i].series[row.load]);
  json.end_array();
  add_ranking(json, row);
  json.end_object();
}

void add_set_up(protocol::json_text& json, const comparison& all) {
  json.add("rounds", all.rounds);
  json.add("seconds", seconds_of(all.times.duration));
  json.begin_object("generator");
  json.add("machine", all.machine);
  json.add("threads", all.threads);
  json.add("jitter_max_us", all.jitter_max_us);
  json.add("jitter_taken_percent", all.jitter_percent);
  json.end_object();
  if (all.has_built_in_jetstream()) {
    json.begin_object("jetstream");
    json.add("replicas", all.jetstream.replicas);
    json.add("storage", all.jetstream.storage());
    json.add("domain", all.jetstream.domain);
    json.end_object();
  }
}

}  // namespace

void add_nodes(protocol::json_text& json, const compared_server& server) {
  json.begin_array("nodes");
  for (const compared_node& each : server.nodes) {
    json.begin_object();
    json.add("url", each.url);
    json.add("program", each.program);
    json.add("name", each.name);
    json.add("cluster", each.cluster);
    json.add("tls", each.is_secure);
    json.add("behind_balancer", each.is_balanced);
    json.add_unless_empty("wirebird_version", each.conditions.wirebird_version);
    json.add_unless_zero("workers", each.conditions.workers);
    json.add_unless_empty("idle", each.conditions.idle);
    json.add_unless_empty("sync_interval", each.conditions.sync_interval);
    if (each.conditions.is_durable) json.add("durable", *each.conditions.is_durable);
    json.end_object();
  }
  json.end_array();
}

std::string json_of(const comparison& all, const std::vector<table_row>& rows) {
  protocol::json_text json;
  json.begin_object();
  json.add("mode", name_of(all.mode));
  json.add("command", all.command);
  json.add("date", all.date);
  json.add("complete", all.is_complete());
  json.add("interrupted", all.was_interrupted);
  if (all.mode == run_mode::report)
    json.add("runs", all.saved_runs);
  else
    add_set_up(json, all);
  json.begin_array("servers");
  for (const compared_server& each : all.servers) {
    json.begin_object();
    json.add("server", std::string(1, each.letter));
    json.add("url", each.url);
    json.add("program", each.program);
    json.add("name", each.name);
    json.add_unless_empty("failure", each.outage);
    json.add_unless_empty("saved_in", each.saved_in);
    if (!each.nodes.empty()) {
      json.add("tls", std::ranges::all_of(each.nodes, &compared_node::is_secure));
      json.add("measured_alone", each.is_measured_alone());
    }
    add_nodes(json, each);
    json.end_object();
  }
  json.end_array();
  json.begin_array("rows");
  for (const table_row& row : rows) add_row(json, all, row);
  json.end_array();
  json.add("summary", summary_of(all, rows));
  json.add("warnings", all.inequalities());
  json.end_object();
  return std::move(json).take() + "\n";
}

std::string csv_of(const comparison& all, const std::vector<table_row>& rows) {
  std::string text = csv_line(std::to_array<std::string>(
      {"load", "title", "figure", "server", "program", "state", "value", "min", "max", "verdict"}));
  for (const table_row& row : rows) {
    for (std::size_t i = 0; i < row.cells.size(); ++i) {
      const table_cell& cell = row.cells[i];
      // The figures of a saturated server are rates, whatever the row measures.
      const auto number = [&cell](double value) {
        return cell.state == cell_state::measured ? protocol::json_number(value) : "";
      };
      text += csv_line(std::to_array<std::string>(
          {all.loads[row.load].id, row.title, std::string(names_of(row.figure).key),
           std::string(1, all.servers[i].letter), all.servers[i].program,
           std::string(name_of(cell.state)), number(cell.value), number(cell.least),
           number(cell.most), verdict_text(row, ranking_of(row))}));
    }
  }
  return text;
}

std::string percentile_file_of(const histogram& spans) {
  std::string text = "       Value     Percentile TotalCount 1/(1-Percentile)\n\n";
  std::array<char, 256> line{};
  const auto count = static_cast<unsigned long long>(spans.count());
  const double max_us = microseconds_of(spans.max_ns());
  // As in HdrHistogram, each half of the distance to 100 % has five steps.
  double share = 0;
  // NOLINTNEXTLINE(bugprone-float-loop-counter): the steps are unequal, and need not be exact
  for (int step = 0; share < 1; share += std::ldexp(0.1, -(step++ / 5))) {
    const std::int64_t value = spans.percentile_ns(100 * share);
    const unsigned long long below = count - spans.count_above(value);
    std::snprintf(line.data(), line.size(), "%12.3f %2.12f %10llu %14.2f\n", microseconds_of(value),
                  share, below, 1 / (1 - share));
    text += line.data();
    if (below == count) break;
  }
  std::snprintf(line.data(), line.size(),
                "%12.3f %2.12f %10llu\n#[Mean    = %12.3f, StdDeviation   = %12.3f]\n"
                "#[Max     = %12.3f, Total count    = %12llu]\n"
                "#[Buckets = %12d, SubBuckets     = %12d]\n",
                max_us, 1.0, count, spans.mean_ns() / 1e3, spans.deviation_ns() / 1e3, max_us,
                count, 56, 256);
  return text + line.data();
}

}  // namespace wirebird::load
