#include "perf/load/comparison/table.hh"

#include "perf/load/comparison/ranking.hh"
#include "perf/load/comparison/summary.hh"

#include <algorithm>

namespace wirebird::load {

namespace {

std::string note_for(flaw kind) {
  const std::string invalid = "Invalid, and not ranked: " + std::string(name_of(kind)) + ". ";
  switch (kind) {
    case flaw::foreign_messages: return invalid + "Give each copy of this tool its own --subject.";
    case flaw::generator_starved:
      return invalid + "Give it cores of its own, with --pin or another machine.";
    case flaw::generator_limit:
      return "The generator was the limit, so the server is at least this fast. Add --threads, "
             "and cores for them.";
  }
  return {};
}

/// returns: the note's mark. Equal notes share one.
std::string mark_for(const std::string& note, std::vector<std::string>& notes) {
  const auto index = static_cast<std::size_t>(std::ranges::find(notes, note) - notes.begin());
  if (index == notes.size()) notes.push_back(note);
  return " [" + std::to_string(index + 1) + "]";
}

std::string figure_text(const table_row& row, const table_cell& cell, char letter,
                        std::vector<std::string>& notes) {
  std::string text(name_of(cell.state));
  if (cell.state == cell_state::measured) {
    text = rounded_text(cell.value, row.kind()) + " (" +
           range_text(cell.least, cell.most, cell.value, row.kind()) + ")";
  } else if (cell.state == cell_state::saturated) {
    text += " at " + rounded_text(cell.value, quantity_kind::rate) + "/s";
  } else if (cell.state == cell_state::failed) {
    text += mark_for(std::string(1, letter) + " has failed: " + cell.failure, notes);
  } else if (cell.state == cell_state::skipped) {
    text += mark_for("Skipped for " + std::string(1, letter) + ": " + cell.failure, notes);
  }
  return cell.defect ? text + mark_for(note_for(*cell.defect), notes) : text;
}

std::string ratio_text(const table_cell& cell, char reference, const ranking& ranked) {
  if (cell.rank == verdict::invalid && ranked.result == outcome::won) return "no exact ratio";
  std::string text(name_of(cell.rank));
  if (cell.rank == verdict::invalid && cell.is_within_noise) text += ", within the noise";
  if (cell.ratio) text = rounded_text(*cell.ratio, quantity_kind::plain) + "× " + text;
  if (cell.ratio && reference != 'A') text.append(" (to ").append(1, reference).append(")");
  return text;
}

std::string conditions_text(const server_conditions& reported) {
  std::string text;
  if (reported.workers > 0)
    text += ", " +
            counted_text(reported.workers, reported.wirebird_version.empty() ? "thread" : "worker");
  if (!reported.idle.empty()) text += ", idle: " + reported.idle;
  if (reported.is_durable) text += *reported.is_durable ? ", durable" : ", not durable";
  if (!reported.sync_interval.empty()) text += ", sync_interval: " + reported.sync_interval;
  return text;
}

std::string node_text(const compared_node& node) {
  return node.program + (node.is_balanced ? " behind " : " at ") + node.url +
         (node.name.empty() ? "" : ", named " + node.name) +
         (node.is_secure ? ", with TLS" : ", without TLS") + conditions_text(node.conditions);
}

/// The label, with the address if the server has no name. It is cut to the width of a column.
std::string heading_of(const compared_server& server) {
  constexpr std::size_t width_max = 44;
  std::string text = server.label();
  if (server.nodes.size() == 1 && server.name.empty() && server.saved_in.empty())
    text += " (" + server.url + ")";
  return cut_text(text, width_max);
}

void add_server_facts(const compared_server& server,
                      std::vector<std::pair<std::string, std::string>>& facts) {
  std::string text = server.obstacle + " at " + server.url;
  if (server.nodes.size() == 1 && server.nodes.front().url == server.url) {
    text = node_text(server.nodes.front());
    if (server.is_measured_alone())
      text += "; this node of the cluster " + server.nodes.front().cluster + " is measured alone";
    facts.emplace_back(std::string("Server ") + server.letter, text);
    return;
  }
  if (!server.nodes.empty())
    text =
        counted_text(server.nodes.size(), "node") + " of " + server.program + " at " + server.url;
  facts.emplace_back(std::string("Server ") + server.letter, text);
  for (std::size_t i = 0; i < server.nodes.size(); ++i)
    facts.emplace_back(std::string("Node ") + server.letter + std::to_string(i + 1),
                       node_text(server.nodes[i]));
}

/// returns: such as "1 of 1, 6 of 16 and 34 of 100". Loads and rounds that agree appear once.
std::string leader_text(const comparison& all, const compared_server& server) {
  std::vector<std::string> shares;
  for (std::size_t load = 0; load < all.loads.size(); ++load) {
    if (!all.loads[load].is_jetstream()) continue;
    for (const round_result& round : server.series[load].rounds) {
      const std::string share = std::to_string(round.clients_on_leader) + " of " +
                                std::to_string(all.loads[load].jetstream_clients);
      if (std::ranges::count(shares, share) == 0) shares.push_back(share);
    }
  }
  return list_text(shares);
}

void add_jetstream_facts(const comparison& all,
                         std::vector<std::pair<std::string, std::string>>& facts) {
  if (all.has_built_in_jetstream() && all.mode != run_mode::report)
    facts.emplace_back("JetStream", jetstream_text(all) + ", messages of 128 B in built-in loads");
  for (const compared_server& each : all.servers)
    if (const std::string shares = leader_text(all, each); !shares.empty())
      facts.emplace_back(std::string("Leader ") + each.letter,
                         shares + " clients were on the leader's node");
}

std::vector<std::pair<std::string, std::string>> facts_of(const comparison& all) {
  std::vector<std::pair<std::string, std::string>> facts{{"Command", all.command},
                                                         {"Date", all.date}};
  for (const compared_server& each : all.servers)
    if (!each.url.empty()) add_server_facts(each, facts);
  if (all.has_jetstream()) add_jetstream_facts(all, facts);
  for (const std::string& each : all.saved_runs) facts.emplace_back("Run", each);
  if (all.mode != run_mode::report) {
    facts.emplace_back("Generator", generator_text(all));
    facts.emplace_back("Jitter", "the generator's longest pause was " +
                                     rounded_text(all.jitter_max_us, quantity_kind::microseconds) +
                                     ", and other work took " +
                                     rounded_text(all.jitter_percent, quantity_kind::plain) +
                                     " % of its CPU");
    facts.emplace_back("Rounds", rounds_text(all));
  }
  facts.emplace_back("Figures",
                     "percentiles are of all rounds' messages, other figures the median of the "
                     "rounds; parentheses have the range of the rounds");
  const auto has_cpu_time = [](const planned_load& each) {
    return std::ranges::contains(each.figures, row_figure::cpu_time);
  };
  if (std::ranges::any_of(all.loads, has_cpu_time))
    facts.emplace_back("CPU time",
                       "of the server and its child processes, for each delivery, request or call "
                       "(idle: for each second)");
  return facts;
}

}  // namespace

std::string generator_text(const comparison& all) {
  return counted_text(all.threads, "thread") + " on " + all.machine;
}

std::string rounds_text(const comparison& all) {
  const auto has_own_length = [](const planned_load& each) {
    return each.command.contains(" --count ") || each.command.contains(" --seconds ");
  };
  const bool is_usual = std::ranges::none_of(all.loads, has_own_length);
  return std::to_string(all.rounds) + " of " +
         rounded_text(seconds_of(all.times.duration), quantity_kind::plain) + " s for each load" +
         (is_usual ? "" : " that names no other length") +
         (all.was_interrupted ? ", but interrupted before the end" : "");
}

std::string jetstream_text(const comparison& all) {
  const jetstream_options& used = all.jetstream;
  return counted_text(used.replicas, "replica") + ", " + std::string(used.storage()) + " storage" +
         (used.domain.empty() ? "" : ", domain " + used.domain);
}

table_texts texts_of(const comparison& all, const std::vector<table_row>& rows, bool with_ratios) {
  table_texts texts{facts_of(all), {"Messages per second, or time"}, {}, {}, summary_of(all, rows)};
  for (const compared_server& each : all.servers) texts.header.push_back(heading_of(each));
  for (std::size_t i = 1; with_ratios && i < all.servers.size(); ++i)
    texts.header.push_back(std::string(1, all.servers[i].letter) + " relative to A");
  const bool has_verdicts = all.servers.size() > 1;
  if (has_verdicts) texts.header.emplace_back("Verdict");
  for (const table_row& row : rows) {
    std::vector<std::string>& line = texts.lines.emplace_back(1, row.title);
    for (std::size_t i = 0; i < row.cells.size(); ++i)
      line.push_back(figure_text(row, row.cells[i], all.servers[i].letter, texts.notes));
    const ranking ranked = ranking_of(row);
    for (std::size_t i = 1; with_ratios && i < row.cells.size(); ++i)
      line.push_back(ratio_text(row.cells[i], all.servers[row.reference].letter, ranked));
    if (has_verdicts) line.push_back(verdict_text(row, ranked));
  }
  for (std::size_t i = 0; i < texts.notes.size(); ++i)
    texts.notes[i].insert(0, std::string("[").append(std::to_string(i + 1)).append("] "));
  return texts;
}

std::string terminal_text_of(const table_texts& texts) {
  std::string out;
  for (const auto& [name, value] : texts.facts)
    out.append(name).append(11 - name.size(), ' ').append(value).append("\n");
  std::vector<std::vector<std::string>> lines = texts.lines;
  lines.insert(lines.begin(), texts.header);
  std::vector<std::size_t> widths(texts.header.size());
  for (const auto& line : lines)
    for (std::size_t i = 0; i < line.size(); ++i)
      widths[i] = std::max(widths[i], width_of(line[i]));
  for (const auto& line : lines) {
    out += '\n';
    for (std::size_t i = 0; i < line.size(); ++i)
      out.append(line[i]).append(widths[i] + 3 - width_of(line[i]), ' ');
    out.erase(out.find_last_not_of(' ') + 1);
  }
  out += texts.notes.empty() ? "\n" : "\n\n";
  for (const std::string& note : texts.notes) out.append(note).append("\n");
  return out;
}

}  // namespace wirebird::load
