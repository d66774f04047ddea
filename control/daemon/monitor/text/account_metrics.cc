#include "control/daemon/monitor/text/account_metrics.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

namespace wirebird::control {

namespace {

/// No route can carry a name with a blank, so no account is likely to have this one.
constexpr std::string_view other_accounts = "all others";

struct account_metric {
  std::string_view name;
  metric_type type;
  std::string_view help;
  std::uint64_t (*value_of)(const account_statistics&);
};

constexpr std::array account_metrics{
    account_metric{"account_connections", metric_type::gauge, "clients of an account",
                   [](const account_statistics& of) { return of.clients; }},
    account_metric{"account_connections_total", metric_type::counter, "logins to an account",
                   [](const account_statistics& of) { return of.total_clients; }},
    account_metric{"account_subscriptions", metric_type::gauge,
                   "subscriptions of clients and routes in an account",
                   [](const account_statistics& of) { return of.subscriptions; }},
    account_metric{"account_in_msgs_total", metric_type::counter, "messages received in an account",
                   [](const account_statistics& of) { return of.traffic.in_msgs; }},
    account_metric{"account_in_bytes_total", metric_type::counter,
                   "headers and payload received in an account",
                   [](const account_statistics& of) { return of.traffic.in_bytes; }},
    account_metric{"account_out_msgs_total", metric_type::counter, "messages sent in an account",
                   [](const account_statistics& of) { return of.traffic.out_msgs; }},
    account_metric{"account_out_bytes_total", metric_type::counter,
                   "headers and payload sent in an account",
                   [](const account_statistics& of) { return of.traffic.out_bytes; }},
    account_metric{"account_slow_consumers_total", metric_type::counter,
                   "clients of an account that were closed as slow consumers",
                   [](const account_statistics& of) { return of.slow_consumers; }},
    account_metric{"account_open_responses", metric_type::gauge,
                   "requests through service imports that wait for a response",
                   [](const account_statistics& of) { return of.open_responses; }},
};

}  // namespace

void add_account_metrics(metrics_text& out, const snapshot& from, std::uint64_t accounts_max) {
  const auto names = from.accounts->all();
  const std::size_t count = from.account_totals.size();
  const std::size_t shown = std::min<std::uint64_t>(accounts_max, count);
  account_statistics others;
  for (std::size_t id = shown; id < count; ++id) others += from.account_totals[id];
  for (const account_metric& metric : account_metrics) {
    out.begin(metric.name, metric.type, metric.help);
    for (std::size_t id = 0; id < shown; ++id)
      if (!names[id].is_removed)
        out.add({{"account", names[id].name}}, metric.value_of(from.account_totals[id]));
    if (shown < count) out.add({{"account", other_accounts}}, metric.value_of(others));
  }
}

}  // namespace wirebird::control
