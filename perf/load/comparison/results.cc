#include "perf/load/comparison/results.hh"

#include "perf/load/figures/percentiles.hh"

namespace wirebird::load {

namespace {

/// A pause at a low rate leaves a large share undelivered too, but few messages.
bool falls_behind(double wanted_per_second, double per_second, double seconds) {
  return per_second < 0.9 * wanted_per_second && (wanted_per_second - per_second) * seconds > 2000;
}

}  // namespace

void load_series::add(const planned_load& load, const report& run) {
  for (const std::string& each : run.faults()) failure += (failure.empty() ? "" : "; ") + each;
  if (run.failed()) return;
  round_result& result = rounds.emplace_back();
  result.per_second =
      run.number(load.mode == run_mode::request ? "requests_per_second" : "delivered_per_second");
  result.is_saturated = falls_behind(load.rate, result.per_second, run.number("measured_seconds"));
  if (!run.warnings().empty()) result.defect = run.warnings().back().kind;
  const histogram* const spans = run.latency();
  if (spans == nullptr) return;
  latency.merge(*spans);
  if (has_enough_samples(*spans, 50)) result.median_us = microseconds_of(spans->percentile_ns(50));
  if (has_enough_samples(*spans, 99)) result.p99_us = microseconds_of(spans->percentile_ns(99));
}

std::string compared_server::label() const {
  std::string text = std::string(1, letter) + ": " + (program.empty() ? url : program);
  return name.empty() ? text : text + " (" + name + ")";
}

bool comparison::is_complete() const {
  for (const compared_server& server : servers)
    for (const load_series& each : server.series)
      if (!each.failure.empty()) return false;
  return !was_interrupted;
}

}  // namespace wirebird::load
