// The percentiles that every latency report shows, in microseconds.
#pragma once

#include "perf/load/figures/histogram.hh"
#include "perf/load/figures/report.hh"

#include <algorithm>
#include <array>
#include <cmath>
#include <string>
#include <utility>

namespace wirebird::load {

inline double microseconds_of(std::int64_t span_ns) {
  return static_cast<double>(span_ns) / 1e3;
}

// With fewer than three samples above it, a percentile is little more than the maximum. With 20
// samples, the true median lies between their quartiles in 95 % of the runs.
inline bool has_enough_samples(const histogram& spans, double percent) {
  return static_cast<double>(spans.count()) >= std::max(20.0, std::round(300 / (100 - percent)));
}

// Adds NAME_p50_us ... NAME_max_us. Those with too few samples appear only in JSON.
inline void add_percentiles(report& out, const std::string& name, const histogram& spans) {
  constexpr std::array<std::pair<const char*, double>, 5> points{
      {{"p50", 50.0}, {"p90", 90.0}, {"p99", 99.0}, {"p999", 99.9}, {"p9999", 99.99}}};
  for (const auto& [label, percent] : points) {
    out.add(name + "_" + label + "_us", microseconds_of(spans.percentile_ns(percent)));
    if (!has_enough_samples(spans, percent)) out.hide_last_from_text();
  }
  out.add(name + "_max_us", microseconds_of(spans.max_ns()));
  if (spans.count() == 0) out.hide_last_from_text();
}

// Adds the run's own distribution, and says what it measures. A closed loop makes no calls while
// the server stalls, so its figures are only the service times of the calls that it did make.
inline void add_latency(report& out, const std::string& name, const histogram& spans,
                        bool has_fixed_rate) {
  out.add("latency_kind", has_fixed_rate ? "from the due time" : "service time");
  add_percentiles(out, name, spans);
  out.keep_latency(spans);
}

}  // namespace wirebird::load
