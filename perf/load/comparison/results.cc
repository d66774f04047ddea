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

/// returns: "only A and B " and a phrase, unless all nodes are alike in `feature`.
std::optional<std::string> only_some(const std::vector<compared_server>& servers,
                                     bool compared_node::*feature, const char* one_has,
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
  round_result& result = rounds.emplace_back();
  result.per_second = run.number(load.is_jetstream()              ? "messages_per_second"
                                 : load.mode == run_mode::request ? "requests_per_second"
                                                                  : "delivered_per_second");
  result.clients_on_leader = static_cast<std::size_t>(run.number("clients_on_leader"));
  result.is_saturated = falls_behind(load.rate, result.per_second, run.number("measured_seconds"));
  if (!run.warnings().empty()) result.defect = run.warnings().back().kind;
  result.arrivals_us = {run.number("first_us"), run.number("median_us"), run.number("last_us")};
  const histogram* const spans = run.latency();
  if (spans == nullptr) return;
  latency.merge(*spans);
  if (has_enough_samples(*spans, 50)) result.median_us = microseconds_of(spans->percentile_ns(50));
  if (has_enough_samples(*spans, 99)) result.p99_us = microseconds_of(spans->percentile_ns(99));
}

std::string compared_server::label() const {
  std::string text = std::string(1, letter) + ": " + (program.empty() ? url : program);
  if (nodes.size() > 1) return text + " (" + counted_text(nodes.size(), "node") + ")";
  return name.empty() ? text : text + " (" + name + ")";
}

bool comparison::has_jetstream() const {
  return std::ranges::any_of(loads, &planned_load::is_jetstream);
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
  return found;
}

}  // namespace wirebird::load
