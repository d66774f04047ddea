#pragma once

#include "control/common/json_text.hh"
#include "control/common/query.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace wirebird::control {

/// The state of a server at one time. Rates are per second, and of clients only.
struct history_point {
  enum column : std::uint8_t {
    in_msgs,
    in_bytes,
    out_msgs,
    out_bytes,
    no_subscriber_msgs,
    connections,
    subscriptions,
    busy_percent,  ///< of the busiest worker
    // Of the messages in this second; 0 if there was none, or if the server does not measure them.
    latency_p50_ns,
    latency_p99_ns,
    latency_max_ns,
  };
  static constexpr std::array<std::string_view, 11> names{
      "in_msgs",       "in_bytes",      "out_msgs",     "out_bytes",      "no_subscriber_msgs",
      "connections",   "subscriptions", "busy_percent", "latency_p50_ns", "latency_p99_ns",
      "latency_max_ns"};

  std::int64_t time_ms = 0;  ///< since 1970
  std::array<std::uint64_t, names.size()> values{};
};

/// returns: the parameter `seconds` of /historyz. throws: bad_query.
[[nodiscard]] std::size_t history_seconds(const query&);
/// Adds an array for the times and one for each column. Neighbours are merged so that there are at
/// most 360 points: rates are averaged, and latencies take the highest value, which keeps a spike.
/// `points`: oldest first.
void add_history(json_text& out, std::span<const history_point> points);

}  // namespace wirebird::control
