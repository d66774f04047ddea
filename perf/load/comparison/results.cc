#include "perf/load/comparison/results.hh"

#include "perf/load/comparison/texts.hh"
#include "perf/load/figures/percentiles.hh"

#include <algorithm>
#include <set>
#include <utility>

namespace wirebird::load {

namespace {

/// A pause at a low rate leaves a large share undelivered too, but few messages.
bool falls_behind(double wanted_per_second, double per_second, double seconds) {
  return per_second < 0.9 * wanted_per_second && (wanted_per_second - per_second) * seconds > 2000;
}

/// returns: a figure in microseconds that is neither a rate nor a percentile of the run's latency.
double time_in(const report& run, row_figure figure, run_mode mode) {
  switch (figure) {
    case row_figure::first_arrival: return run.number("first_us");
    case row_figure::median_arrival: return run.number("median_us");
    case row_figure::last_arrival: return run.number("last_us");
    case row_figure::longest_pause: return run.number("gap_max_us");
    case row_figure::run_time: return 1e6 * run.number("measured_seconds");
    default: break;
  }
  if (mode == run_mode::idle) return 1e4 * run.number("server_cpu_percent");  // for each second
  // A request is two messages for the server.
  return (mode == run_mode::request ? 2 : 1) * run.number("server_cpu_ns_per_message") / 1e3;
}

/// returns: "only A and B " and a phrase, unless all nodes are alike in `feature`.
std::optional<std::string> only_some(const std::vector<compared_server>& servers,
                                     bool compared_node::* feature, const char* one_has,
                                     const char* several_have) {
  std::vector<std::string> names;
  std::vector<std::pair<std::size_t, std::size_t>> counts;  // of nodes with it, and of all
  for (const compared_server& each : servers) {
    if (each.nodes.empty()) continue;
    const auto with = static_cast<std::size_t>(std::ranges::count(each.nodes, true, feature));
    counts.emplace_back(with, each.nodes.size());
    if (with > 0)
      names.push_back((with < each.nodes.size() ? "a part of " : "") + std::string(1, each.letter));
  }
  const auto has_same_share = [&counts](const auto& each) {
    return each.first * counts.front().second == each.second * counts.front().first;
  };
  if (std::ranges::all_of(counts, has_same_share)) return std::nullopt;
  return "only " + list_text(names) + " " + (names.size() == 1 ? one_has : several_have);
}

}  // namespace

void load_series::add(const planned_load& load, const report& run) {
  for (const std::string& each : run.faults()) failure += (failure.empty() ? "" : "; ") + each;
  if (run.failed()) return;
  using enum row_figure;
  round_result& result = rounds.emplace_back();
  const double rate = run.number(load.is_jetstream()              ? "messages_per_second"
                                 : load.mode == run_mode::request ? "requests_per_second"
                                                                  : "delivered_per_second");
  result.figures[per_second] = rate;
  result.clients_on_leader = static_cast<std::size_t>(run.number("clients_on_leader"));
  result.is_saturated = load.is_ladder_step()
                            ? falls_behind(load.rate, rate, run.number("measured_seconds"))
                            : run.number("unsent") > 0 && load.mode != run_mode::quiet;
  if (!run.warnings().empty()) result.defect = run.warnings().back().kind;
  const histogram* const spans = run.latency();
  if (spans != nullptr) latency.merge(*spans);
  for (const row_figure figure : load.figures) {
    const std::optional<double> percent = percentile_of(figure);
    if (!percent && figure != per_second)
      result.figures[figure] = time_in(run, figure, load.mode);
    else if (percent && spans != nullptr && has_enough_samples(*spans, *percent))
      result.figures[figure] = microseconds_of(spans->percentile_ns(*percent));
  }
}

std::optional<bool> compared_server::is_durable() const {
  const auto reported = [](const compared_node& each) { return each.conditions.is_durable; };
  if (nodes.empty() || std::ranges::contains(nodes, std::optional<bool>(), reported))
    return std::nullopt;
  return !std::ranges::contains(nodes, std::optional(false), reported);
}

std::string compared_server::label() const {
  std::string text = std::string(1, letter) + ": " + (program.empty() ? url : program);
  if (!saved_in.empty()) return text.insert(3, saved_in + (text.size() > 3 ? ", " : ""));
  if (nodes.size() > 1) return text + " (" + counted_text(nodes.size(), "node") + ")";
  return name.empty() ? text : text + " (" + name + ")";
}

bool comparison::has_jetstream() const {
  return std::ranges::any_of(loads, &planned_load::is_jetstream);
}

bool comparison::has_built_in_jetstream() const {
  return std::ranges::any_of(
      loads, [](const planned_load& each) { return each.is_jetstream() && !each.is_own; });
}

std::string comparison::durability_caveat() const {
  std::vector<std::string> durable, others, unknown;
  for (const compared_server& each : servers) {
    if (each.nodes.empty()) continue;
    const std::optional<bool> reported = each.is_durable();
    (!reported ? unknown : *reported ? durable : others).emplace_back(1, each.letter);
  }
  if (!durable.empty() && !others.empty()) {
    const std::string verb = durable.size() == 1 ? " is" : " are";
    return unknown.empty() ? "only " + list_text(durable) + verb + " durable"
                           : list_text(durable) + verb + " durable, but not " + list_text(others);
  }
  if (unknown.empty()) return {};
  return durable.empty() && others.empty() ? "durability unknown"
                                           : "durability of " + list_text(unknown) + " unknown";
}

bool comparison::is_complete() const {
  for (const compared_server& server : servers)
    for (const load_series& each : server.series)
      if (!each.failure.empty()) return false;
  return !was_interrupted;
}

std::vector<std::string> comparison::inequalities() const {
  std::vector<std::string> found;
  if (const auto text = only_some(servers, &compared_node::is_secure, "uses TLS", "use TLS"))
    found.push_back(*text);
  if (const auto text = only_some(servers, &compared_node::is_balanced, "is behind a load balancer",
                                  "are behind a load balancer"))
    found.push_back(*text);
  std::vector<std::string> sizes;
  std::set<std::size_t> distinct;
  for (const compared_server& each : servers) {
    if (each.nodes.empty()) continue;
    sizes.push_back(each.letter + (" has " + counted_text(each.nodes.size(), "node")));
    distinct.insert(each.nodes.size());
  }
  if (distinct.size() > 1) found.push_back(list_text(sizes));
  const auto has_some = [this](bool is_durable) {
    return std::ranges::contains(servers, std::optional(is_durable), &compared_server::is_durable);
  };
  if (has_some(true) && has_some(false) &&
      std::ranges::any_of(loads, &planned_load::writes_to_disk))
    found.push_back(durability_caveat());
  found.insert(found.end(), differences.begin(), differences.end());
  return found;
}

}  // namespace wirebird::load
