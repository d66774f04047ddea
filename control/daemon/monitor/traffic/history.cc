#include "control/daemon/monitor/traffic/history.hh"

#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/text/page_head.hh"
#include "protocol/plane/traffic_layout.hh"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::control {

namespace {

constexpr std::int64_t history_second_ns = 1'000'000'000;

void add_window(history_point& to, const protocol::plane::history_row& row) noexcept {
  to.values[history_point::in_msgs] += row.rates.in_msgs;
  to.values[history_point::in_bytes] += row.rates.in_bytes;
  to.values[history_point::out_msgs] += row.rates.out_msgs;
  to.values[history_point::out_bytes] += row.rates.out_bytes;
  to.values[history_point::no_subscriber_msgs] += row.unmatched_per_second;
  to.values[history_point::connections] += row.clients;
  to.values[history_point::subscriptions] += row.subscriptions;
  std::uint64_t& busy = to.values[history_point::busy_percent];
  busy = std::max(busy, std::min<std::uint64_t>(row.busy_ns_per_second / 10'000'000, 100));
}

void add_latencies(history_point& to, const latency_period& period) noexcept {
  const auto raise = [&to](history_point::column which, std::uint64_t ns) {
    to.values[which] = std::max(to.values[which], ns);
  };
  raise(history_point::latency_p50_ns, period.p50_ns);
  raise(history_point::latency_p99_ns, period.p99_ns);
  raise(history_point::latency_max_ns, period.max_ns);
}

/// A second is left out unless every worker has a window for it.
std::vector<history_point> points_of(const snapshot& from, std::size_t seconds) {
  const std::int64_t last = from.monotonic_now_ns / history_second_ns;
  const std::int64_t first = last + 1 - static_cast<std::int64_t>(seconds);
  std::vector<std::pair<history_point, std::size_t>> sums(seconds);
  for (const protocol::plane::history_row& row : from.history) {
    const std::int64_t end = std::min(row.end_ns / history_second_ns, last);
    for (auto at = std::max(row.begin_ns / history_second_ns + 1, first); at <= end; ++at) {
      auto& [point, workers] = sums[static_cast<std::size_t>(at - first)];
      point.time_ms = from.wall_ns(at * history_second_ns) / 1'000'000;
      add_window(point, row);
      ++workers;
    }
  }
  // A point stands for the second before it.
  for (const latency_period& period : from.latency_periods)
    if (const std::int64_t at = period.end_ns / history_second_ns + 1; at >= first && at <= last)
      add_latencies(sums[static_cast<std::size_t>(at - first)].first, period);
  std::vector<history_point> points;
  for (const auto& [point, workers] : sums)
    if (workers > 0 && workers == from.workers.size()) points.push_back(point);
  return points;
}

}  // namespace

std::size_t history_seconds(const query& asked) {
  constexpr std::size_t seconds_default = 300;
  const std::uint64_t seconds = asked.unsigned_integer("seconds");
  if (seconds > protocol::plane::history_rows)
    throw bad_query("seconds must be at most " + std::to_string(protocol::plane::history_rows));
  return seconds == 0 ? seconds_default : seconds;
}

void add_history(json_text& out, std::span<const history_point> points) {
  constexpr std::size_t points_max = 360;
  const std::size_t step = std::max<std::size_t>((points.size() + points_max - 1) / points_max, 1);
  const auto add_column = [&](std::string_view name, auto value_of) {
    std::string list = "[";
    for (std::size_t at = 0; at < points.size(); at += step) {
      if (at > 0) list += ',';
      list += std::to_string(value_of(points.subspan(at, std::min(step, points.size() - at))));
    }
    out.add_json(name, list + "]");
  };
  add_column("times", [](std::span<const history_point> some) { return some.back().time_ms; });
  for (std::size_t column = 0; column < history_point::names.size(); ++column)
    add_column(history_point::names[column], [column](std::span<const history_point> some) {
      std::uint64_t sum = 0;
      std::uint64_t highest = 0;
      for (const history_point& each : some) {
        sum += each.values[column];
        highest = std::max(highest, each.values[column]);
      }
      return column >= history_point::latency_p50_ns ? highest
                                                     : (sum + some.size() / 2) / some.size();
    });
}

page_plan plan_historyz(const query& asked) {
  const std::size_t seconds = history_seconds(asked);
  return {{.history_seconds = seconds}, [seconds](const snapshot& from) {
            json_text out;
            out.begin_object();
            add_page_head(out, from);
            add_history(out, points_of(from, seconds));
            out.end_object();
            return page{.body = std::move(out).take()};
          }};
}

}  // namespace wirebird::control
