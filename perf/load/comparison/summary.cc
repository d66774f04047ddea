#include "perf/load/comparison/summary.hh"

#include "perf/load/comparison/ranking.hh"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

namespace wirebird::load {

namespace {

/// The lines of the summary, and what each counts.
constexpr std::pair<std::string_view, std::string_view> topics[] = {
    {"Throughput", "load"},
    {"Latency", "row"},
    {"Fan-out", "row"},
    {"JetStream throughput", "load"},
    {"JetStream latency", "row"},
    {"CPU time", "row"},
    {"Time", "row"}};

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
    const planned_load& load = all.loads[members.front()->load];
    if (members.size() == 1)
      what = members.front()->title;
    else if (members.front()->load == members.back()->load && members.size() == load.figures.size())
      what = load.title + load.pace;
    std::string& part = parts.emplace_back(servers);
    part.append(servers.empty() ? "" : " in ").append(what).append(" (").append(reason).append(")");
  }
  return joined_text(parts, "; ");
}

/// returns: the line of the summary that counts a row; nothing for a service time.
std::string_view topic_of(const planned_load& load, row_figure figure) {
  if (is_service_time(figure)) return {};
  if (figure == row_figure::cpu_time) return "CPU time";
  if (figure == row_figure::per_second)
    return load.is_jetstream() ? "JetStream throughput" : "Throughput";
  if (percentile_of(figure)) return load.is_jetstream() ? "JetStream latency" : "Latency";
  return load.is_fanout() ? "Fan-out" : "Time";
}

}  // namespace

std::vector<std::string> summary_of(const comparison& all, const std::vector<table_row>& rows) {
  if (all.servers.size() == 1)
    return {"To compare this run with another, give both directories to wirebird bench report."};
  std::vector<std::string> lines;
  const auto add = [&lines](std::string_view title, const std::string& text) {
    if (!text.empty()) lines.push_back(std::string(title) + ": " + text + ".");
  };
  for (const auto& [topic, noun] : topics) {
    std::vector<ranking> ranked;
    for (const table_row& row : rows)
      if (topic_of(all.loads[row.load], row.figure) == topic) ranked.push_back(ranking_of(row));
    if (!ranked.empty()) add(topic, winners_text(all, ranked, noun));
  }
  add("Not ranked", unranked_text(all, rows));
  add("Warning: the comparison is not like for like", joined_text(all.inequalities(), "; "));
  if (all.mode == run_mode::report)
    lines.emplace_back("The runs did not take turns, so a change of the machine counts too.");
  if (std::ranges::any_of(all.loads, &planned_load::writes_to_disk)) {
    const bool is_known = std::ranges::all_of(all.servers, [](const compared_server& each) {
      return each.nodes.empty() || each.is_durable().has_value();
    });
    lines.push_back(
        std::string("The JetStream rows are fair only if the servers have equal disks") +
        (is_known ? "." : " and an equal sync_interval. Give --monitor to record it."));
  } else if (!all.has_jetstream() && std::ranges::none_of(all.loads, &planned_load::is_own)) {
    lines.emplace_back("JetStream was not measured; --loads jetstream measures it.");
  }
  return lines;
}

}  // namespace wirebird::load
