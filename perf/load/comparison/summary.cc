#include "perf/load/comparison/summary.hh"

#include "perf/load/comparison/ranking.hh"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

namespace wirebird::load {

namespace {

/// The rows that the same servers lead.
struct lead_record {
  std::vector<std::size_t> leaders;
  std::size_t rows = 0;
  /// Over the runner-up, and whether it is a lower bound. The smallest comes first.
  std::vector<std::pair<double, bool>> factors{};
};

std::string margin_text(const lead_record& record) {
  std::vector<std::string> ways;
  if (!record.factors.empty()) {
    const std::string least = std::apply(factor_text, record.factors.front());
    const std::string most = std::apply(factor_text, record.factors.back());
    ways.push_back(least == most ? "by a factor of " + least
                                 : "by factors from " + least + " to " + most);
  }
  if (const std::size_t rest = record.rows - record.factors.size(); rest > 0)
    ways.push_back((ways.empty() ? "" : std::to_string(rest) + " of them ") + "by keeping up");
  return joined_text(ways, ", ");
}

std::string leaders_text(const comparison& all, const std::vector<std::size_t>& leaders) {
  if (leaders.size() > 1) return letters_of(leaders) + " lead ";
  const std::string& program = all.servers[leaders.front()].program;
  return letters_of(leaders) + (program.empty() ? "" : " (" + program + ")") + " wins ";
}

/// A row that is not ranked says nothing about the servers, so it must not pass for a tie.
std::string no_winner_text(const std::vector<ranking>& rows, std::string_view noun) {
  const auto ties =
      static_cast<std::size_t>(std::ranges::count(rows, outcome::tied, &ranking::result));
  if (ties == 0) return counted_text(rows.size(), noun) + " not ranked";
  const std::string text = "no winner in " + counted_text(ties, noun);
  return ties == rows.size() ? text
                             : text + "; " + std::to_string(rows.size() - ties) + " not ranked";
}

std::string winners_text(const comparison& all, const std::vector<ranking>& rows,
                         std::string_view noun) {
  std::vector<lead_record> records;
  for (const ranking& row : rows) {
    if (row.result != outcome::won) continue;
    auto record = std::ranges::find(records, row.leaders, &lead_record::leaders);
    if (record == records.end()) record = records.insert(record, {row.leaders});
    ++record->rows;
    if (const auto factor = row.losers.front().factor)
      record->factors.emplace_back(*factor, row.is_lower_bound);
  }
  const std::string total = counted_text(rows.size(), noun);
  if (records.empty()) return no_winner_text(rows, noun);
  std::ranges::stable_sort(records, std::greater(), &lead_record::rows);
  std::vector<std::string> parts;
  for (lead_record& each : records) {
    std::ranges::sort(each.factors);
    parts.push_back(leaders_text(all, each.leaders) + std::to_string(each.rows) +
                    (parts.empty() ? " of " + total : "") + ", " + margin_text(each));
  }
  if (const auto ties = std::ranges::count(rows, outcome::tied, &ranking::result); ties > 0)
    parts.push_back("no clear winner in " + std::to_string(ties));
  return joined_text(parts, "; ");
}

std::string unranked_text(const comparison& all, const std::vector<table_row>& rows) {
  struct group {
    std::string servers;  ///< empty: all
    std::string reason;
    std::vector<const table_row*> rows{};
  };
  std::vector<group> groups;
  for (const table_row& row : rows) {
    const ranking ranked = ranking_of(row);
    if (ranked.reason.empty()) continue;
    const std::string servers = letters_of(ranked.absent);
    auto found = std::ranges::find_if(groups, [&](const group& each) {
      return each.servers == servers && each.reason == ranked.reason;
    });
    if (found == groups.end()) found = groups.insert(found, {servers, ranked.reason});
    found->rows.push_back(&row);
  }
  std::vector<std::string> parts;
  for (const auto& [servers, reason, members] : groups) {
    std::string what = counted_text(members.size(), "row");
    if (members.front()->load == members.back()->load)
      what = members.size() == 1 ? members.front()->title : all.loads[members.front()->load].title;
    std::string& part = parts.emplace_back(servers);
    part.append(servers.empty() ? "" : " in ").append(what).append(" (").append(reason).append(")");
  }
  return joined_text(parts, "; ");
}

}  // namespace

std::vector<std::string> summary_of(const comparison& all, const std::vector<table_row>& rows) {
  std::vector<ranking> throughput, latency, fanout, stored_rates, stored_latency;
  for (const table_row& row : rows) {
    const planned_load& load = all.loads[row.load];
    (load.is_jetstream() ? (row.figure == row_figure::per_second ? stored_rates : stored_latency)
     : load.is_ladder_step() ? latency
     : load.is_fanout()      ? fanout
                             : throughput)
        .push_back(ranking_of(row));
  }
  std::vector<std::string> lines;
  const auto add = [&lines](const char* title, const std::string& text) {
    if (!text.empty()) lines.push_back(title + text + ".");
  };
  if (!throughput.empty()) add("Throughput: ", winners_text(all, throughput, "load"));
  if (!latency.empty()) add("Latency: ", winners_text(all, latency, "row"));
  if (!fanout.empty()) add("Fan-out: ", winners_text(all, fanout, "row"));
  if (all.has_jetstream()) {
    add("JetStream throughput: ", winners_text(all, stored_rates, "load"));
    add("JetStream latency: ", winners_text(all, stored_latency, "row"));
  }
  add("Not ranked: ", unranked_text(all, rows));
  add("Warning: the comparison is not like for like: ", joined_text(all.inequalities(), "; "));
  lines.emplace_back(all.has_jetstream()
                         ? "The JetStream rows are fair only if the servers have equal disks and "
                           "an equal sync_interval, which this tool cannot see."
                         : "JetStream was not measured; --loads jetstream measures it.");
  return lines;
}

}  // namespace wirebird::load
