#include "control/daemon/monitor/traffic/traffic_metrics.hh"

#include "control/daemon/monitor/traffic/summary.hh"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace wirebird::control {

namespace {

/// No subject has a blank.
constexpr std::string_view all_others = "all others";

void add_subject_rates(metrics_text& out, const std::vector<subject_traffic>& list,
                       std::uint64_t total) {
  for (const subject_traffic& each : list) {
    if (each.rate.msgs == 0) continue;
    out.add({{"account", each.account}, {"subject", each.subject}}, each.rate.msgs);
    total -= std::min(total, each.rate.msgs);
  }
  out.add({{"account", all_others}, {"subject", all_others}}, total);
}

/// The labels have no connection id, which would start a new series with each reconnect.
void add_client_rates(metrics_text& out, const std::vector<client_traffic>& list,
                      std::uint64_t total, bool with_auth) {
  std::map<std::tuple<std::string_view, std::string, std::string>, std::uint64_t> merged;
  for (const client_traffic& each : list) {
    const std::string_view user = with_auth ? each.row->user.view() : "";
    merged[{each.account, as_utf8(user), as_utf8(each.row->name.view())}] += each.rate.msgs;
    total -= std::min(total, each.rate.msgs);
  }
  for (const auto& [key, rate] : merged) {
    const auto& [account, user, name] = key;
    out.add({{"account", account}, {"user", user}, {"name", name}}, rate);
  }
  out.add({{"account", all_others}, {"user", all_others}, {"name", all_others}}, total);
}

}  // namespace

void add_traffic_metrics(metrics_text& out, const snapshot& from, std::size_t top, bool with_auth) {
  const traffic_summary summary(from, {.limit = top});
  out.begin("top_subject_msgs_per_second", metric_type::gauge,
            "messages that clients publish to one of the busiest subjects; sampled");
  add_subject_rates(out, summary.subjects, summary.rates.in_msgs);
  out.begin("top_no_subscriber_msgs_per_second", metric_type::gauge,
            "messages that clients publish to a subject without a subscriber");
  add_subject_rates(out, summary.unmatched, summary.unmatched_rate);
  out.begin("top_publisher_msgs_per_second", metric_type::gauge,
            "messages from one of the busiest publishers");
  add_client_rates(out, summary.publishers, summary.rates.in_msgs, with_auth);
  out.begin("top_subscriber_msgs_per_second", metric_type::gauge,
            "messages to one of the busiest subscribers");
  add_client_rates(out, summary.subscribers, summary.rates.out_msgs, with_auth);
}

}  // namespace wirebird::control
