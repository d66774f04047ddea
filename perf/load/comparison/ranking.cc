#include "perf/load/comparison/ranking.hh"

#include <algorithm>
#include <functional>
#include <tuple>

namespace wirebird::load {

namespace {

using server_list = std::vector<std::size_t>;

bool is_overloaded(const table_cell& cell) {
  return cell.state == cell_state::saturated || cell.state == cell_state::left_out;
}

bool takes_part(const table_cell& cell) {
  return cell.state == cell_state::measured || is_overloaded(cell);
}

std::optional<flaw> defect_of(const table_cell& cell) {
  return is_overloaded(cell) ? cell.saturation_defect : cell.defect;
}

server_list servers_with(const table_row& row, const auto& condition) {
  server_list found;
  for (std::size_t i = 0; i < row.cells.size(); ++i)
    if (condition(row.cells[i])) found.push_back(i);
  return found;
}

std::string subject_text(const table_row& row, const server_list& servers) {
  if (servers.size() < row.cells.size()) return letters_of(servers);
  return servers.size() == 2 ? "both" : "all";
}

/// returns: why some servers have no figure; nothing if all have one.
std::string absence_text(const table_row& row) {
  std::vector<std::string> parts;
  const auto add = [&](cell_state state, const char* before, const char* after) {
    const server_list servers =
        servers_with(row, [state](const table_cell& cell) { return cell.state == state; });
    if (!servers.empty()) parts.push_back(before + subject_text(row, servers) + after);
  };
  add(cell_state::failed, "", " failed");
  add(cell_state::skipped, "too many clients for ", "");
  add(cell_state::too_few_samples, "too few samples of ", "");
  add(cell_state::not_measured, "interrupted before the turn of ", "");
  add(cell_state::not_recorded, "no record of ", "");
  return list_text(parts);
}

/// returns: why none of these servers can be compared with another; nothing if they can.
std::string obstacle_text(const table_row& row, const server_list& servers) {
  const auto any = [&](const auto& condition) {
    return std::ranges::any_of(servers, [&](std::size_t i) { return condition(row.cells[i]); });
  };
  if (!any([](const table_cell& cell) { return !is_overloaded(cell) || defect_of(cell); }))
    return "no server keeps up";
  for (const flaw kind : {flaw::generator_starved, flaw::foreign_messages})
    if (any([kind](const table_cell& cell) { return defect_of(cell) == kind; }))
      return std::string(name_of(kind));
  const auto has_too_few = [](const table_cell& cell) {
    return std::max(cell.rounds.size(), cell.rounds_kept_up + cell.rounds_saturated) <
           ranked_rounds_min;
  };
  return any(has_too_few) ? "too few rounds" : "";
}

/// A server that the generator has limited may win, but cannot lose.
bool beats(const table_row& row, const table_cell& one, const table_cell& other) {
  if (is_overloaded(one) || defect_of(other)) return false;
  if (is_overloaded(other)) return one.rounds_saturated == 0 && other.rounds_kept_up == 0;
  return row.figure == row_figure::per_second ? lies_above(one, other) : lies_above(other, one);
}

/// `order`: the best figure first. returns: how many lead, or 0.
std::size_t count_leaders(const table_row& row, std::span<const std::size_t> order) {
  for (std::size_t count = 1; count < order.size(); ++count) {
    const auto beats_the_rest = [&](std::size_t one) {
      return std::ranges::all_of(order.subspan(count), [&](std::size_t other) {
        return beats(row, row.cells[one], row.cells[other]);
      });
    };
    if (std::ranges::all_of(order.first(count), beats_the_rest)) return count;
  }
  return 0;
}

void name_leaders(const table_row& row, std::span<const std::size_t> order, std::size_t count,
                  ranking& into) {
  into.result = outcome::won;
  into.leaders.assign(order.begin(), order.begin() + static_cast<std::ptrdiff_t>(count));
  std::ranges::sort(into.leaders);
  const table_cell& last_leader = row.cells[order[count - 1]];
  into.is_lower_bound = count > 1 || last_leader.is_bound();
  for (const std::size_t server : order.subspan(count)) {
    ranking::loser& added = into.losers.emplace_back(ranking::loser{server});
    const auto [low, high] = std::minmax(last_leader.value, row.cells[server].value);
    if (!is_overloaded(row.cells[server]) && low > 0) added.factor = high / low;
  }
}

std::string lead_text(const table_row& row, const ranking& ranked) {
  const bool is_one = ranked.leaders.size() == 1;
  const bool is_cpu_time = row.figure == row_figure::cpu_time;
  std::vector<std::string> leads;
  server_list overloaded;
  for (const auto& [server, factor] : ranked.losers) {
    if (is_overloaded(row.cells[server])) {
      overloaded.push_back(server);
      continue;
    }
    std::string lead = factor ? factor_text(*factor, ranked.is_lower_bound) + " times " : "";
    lead += is_cpu_time ? "less CPU time" : "faster";
    if (row.cells.size() > 2) lead.append(" than ").append(letters_of({&server, 1}));
    leads.push_back(lead);
  }
  std::string text = letters_of(ranked.leaders);
  if (leads.empty())
    text += is_one ? " keeps up" : " keep up";
  else if (is_cpu_time)
    text.append(is_one ? " needs " : " need ").append(joined_text(leads, ", "));
  else
    text.append(is_one ? " is " : " are ").append(joined_text(leads, ", "));
  if (overloaded.empty()) return text;
  std::ranges::sort(overloaded);
  return text + "; " + letters_of(overloaded) + (overloaded.size() == 1 ? " is" : " are") +
         " saturated";
}

}  // namespace

ranking ranking_of(const table_row& row) {
  if (row.cells.size() < 2) return {.reason = "there is only one server"};
  if (is_service_time(row.figure)) return {.reason = "a closed loop hides stalls; add --rate"};
  server_list order = servers_with(row, takes_part);
  if (order.size() < 2) return {.reason = absence_text(row)};
  if (const std::string why = obstacle_text(row, order); !why.empty()) return {.reason = why};
  std::ranges::sort(order, {}, [&row](std::size_t server) {
    const table_cell& cell = row.cells[server];
    return std::tuple(is_overloaded(cell),
                      row.figure == row_figure::per_second ? -cell.value : cell.value, server);
  });
  ranking found{.result = outcome::tied,
                .absent = servers_with(row, std::not_fn(takes_part)),
                .reason = absence_text(row)};
  if (const std::size_t count = count_leaders(row, order); count > 0) {
    name_leaders(row, order, count, found);
    return found;
  }
  const server_list limited =
      servers_with(row, [](const table_cell& cell) { return takes_part(cell) && defect_of(cell); });
  if (!limited.empty()) return {.reason = "the generator limited " + subject_text(row, limited)};
  return found;
}

std::string verdict_text(const table_row& row, const ranking& ranked) {
  if (ranked.result == outcome::unranked) return "not ranked: " + ranked.reason;
  return (ranked.result == outcome::tied ? "no clear winner" : lead_text(row, ranked)) +
         (row.caveat.empty() ? "" : " (" + row.caveat + ")");
}

std::string letters_of(std::span<const std::size_t> servers) {
  std::vector<std::string> letters;
  letters.reserve(servers.size());
  for (const std::size_t each : servers) letters.emplace_back(1, static_cast<char>('A' + each));
  return list_text(letters);
}

}  // namespace wirebird::load
