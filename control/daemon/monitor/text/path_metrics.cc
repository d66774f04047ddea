#include "control/daemon/monitor/text/path_metrics.hh"

#include <algorithm>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace wirebird::control {

namespace {

using protocol::plane::connection_row;
using protocol::plane::path_record;

/// Type and unit follow from the name, as Prometheus wants it.
struct path_metric {
  std::string_view name;
  std::uint64_t path_record::*field;
  std::string_view help;
};

constexpr path_metric path_metrics[] = {
    {"connection_rtt_seconds", &path_record::round_trip_ns, "smoothed round trip"},
    {"connection_rttvar_seconds", &path_record::variation_ns, "variation of the round trip"},
    {"connection_rto_seconds", &path_record::timeout_ns, "retransmission timeout"},
    {"connection_cwnd_bytes", &path_record::congestion_window, "congestion window"},
    {"connection_ssthresh_bytes", &path_record::threshold, "slow start threshold; 0: none yet"},
    {"connection_retransmits_total", &path_record::retransmitted, "segments retransmitted"},
    {"connection_reordered_total", &path_record::reordered, "segments that others overtook"},
    {"connection_false_alarms_total", &path_record::false_alarms, "needless retransmissions"},
    {"connection_window_closed_seconds_total", &path_record::window_closed_ns,
     "time in which the client's window was closed"},
};

std::vector<const connection_row*> most_troubled(std::span<const connection_row> all,
                                                 std::uint64_t wanted) {
  constexpr std::uint64_t connections_max = 1024;
  std::vector<const connection_row*> rows;
  for (const connection_row& each : all) rows.push_back(&each);
  const auto count = std::min<std::uint64_t>({wanted, connections_max, rows.size()});
  std::ranges::partial_sort(rows, rows.begin() + static_cast<std::ptrdiff_t>(count),
                            [](const connection_row* a, const connection_row* b) {
                              return std::tuple(b->path.retransmitted + b->behind_gap, a->cid) <
                                     std::tuple(a->path.retransmitted + a->behind_gap, b->cid);
                            });
  rows.resize(count);
  return rows;
}

}  // namespace

void add_path_metrics(metrics_text& out, std::span<const connection_row> all,
                      std::uint64_t wanted) {
  if (wanted == 0 || all.empty()) return;
  const std::vector<const connection_row*> rows = most_troubled(all, wanted);
  for (const path_metric& metric : path_metrics) {
    const bool counts = metric.name.ends_with("_total");
    const double per_unit = metric.name.find("_seconds") != std::string_view::npos ? 1e9 : 1;
    out.begin(metric.name, counts ? metric_type::counter : metric_type::gauge, metric.help);
    for (const connection_row* row : rows)
      out.add({{"cid", std::to_string(row->cid)}},
              static_cast<double>(row->path.*metric.field) / per_unit);
  }
  out.begin("connection_behind_gap_total", metric_type::counter,
            "incoming segments that arrived behind a gap");
  for (const connection_row* row : rows)
    out.add({{"cid", std::to_string(row->cid)}}, row->behind_gap);
}

}  // namespace wirebird::control
