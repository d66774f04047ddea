#include "control/daemon/monitor/responders.hh"

#include "control/daemon/monitor/text/connection_text.hh"
#include "control/daemon/monitor/traffic/summary.hh"

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <map>
#include <numeric>
#include <set>
#include <string>
#include <tuple>
#include <utility>

namespace wirebird::control {

namespace {

using protocol::plane::response_row;

constexpr std::size_t response_series_max = 100;

/// Account, subject, queue name, client name and address. A connection's id or port would start a
/// new series with each reconnect.
using response_labels = std::array<std::string, 5>;
using response_series = std::pair<response_labels, response_summary>;

/// returns: the instances that are known to be services, because they or a sibling have answered.
std::vector<response_series> busiest_response_series(const snapshot& from) {
  const auto group_of = [](const response_row& row) {
    return std::tuple(row.account_id, row.subject.front.view(), row.queue.view());
  };
  std::set<decltype(group_of({}))> answering;
  for (const response_row& each : from.responses)
    if (each.has_answered != 0) answering.insert(group_of(each));
  std::map<response_labels, response_summary> merged;
  for (const response_row& each : from.responses)
    if (answering.contains(group_of(each)))
      merged[{std::string(from.accounts->name_of(each.account_id)), shown_subject(each.subject),
              as_utf8(each.queue.view()), as_utf8(each.name.view()), address_text(each.address)}]
          .add(each);
  std::vector<response_series> all(merged.begin(), merged.end());
  std::ranges::stable_sort(all, std::ranges::greater(), [](const response_series& one) {
    return std::pair(one.second.unanswered_per_second(), one.second.requests_per_second());
  });
  all.resize(std::min(all.size(), response_series_max));
  return all;
}

}  // namespace

void response_summary::add(const response_row& row) noexcept {
  // The first requests of a subscription come in a very short period.
  const double seconds = std::max(static_cast<double>(row.period_ns) / 1e9, 1.0);
  recent_ += row.recent;
  requests_ += row.requests;
  unanswered_ += row.unanswered;
  unanswered_in_a_row_ = std::max(unanswered_in_a_row_, row.unanswered_in_a_row);
  waiting_ns_ = std::max(waiting_ns_, row.waiting_ns);
  period_ns_ = std::max(period_ns_, row.period_ns);
  request_rate_ += static_cast<double>(row.recent.requests) / seconds;
  unanswered_rate_ += static_cast<double>(row.recent.unanswered) / seconds;
  has_answered_ = has_answered_ || row.has_answered != 0;
}

std::uint64_t response_summary::answered() const noexcept {
  return std::accumulate(recent_.answered.begin(), recent_.answered.end(), std::uint64_t{0});
}

std::optional<std::uint64_t> response_summary::time_ns(double share) const noexcept {
  const double wanted = std::max(std::ceil(share * static_cast<double>(answered())), 1.0);
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i < recent_.answered.size(); ++i) {
    seen += recent_.answered[i];
    if (static_cast<double>(seen) >= wanted) return protocol::plane::response_ns(i);
  }
  return std::nullopt;
}

void response_summary::write(json_text& out) const {
  constexpr std::uint64_t ns_per_ms = 1'000'000;
  if (empty()) return;
  out.begin_object("responses");
  out.add("requests_per_sec", std::round(request_rate_ * 100) / 100);
  for (const auto& [key, share] : {std::pair("median_ms", 0.5), std::pair("p99_ms", 0.99)})
    if (const auto ns = time_ns(share))
      out.add(key, std::round(static_cast<double>(*ns) / 1000) / 1000);
  out.add("samples", recent_.samples);
  out.add("recent_answered", answered());
  out.add("recent_unanswered", recent_.unanswered);
  out.add("requests", requests_);
  out.add("unanswered", unanswered_);
  out.add("waiting_ms", waiting_ns_ / ns_per_ms);
  out.add("unanswered_in_a_row", unanswered_in_a_row_);
  out.add("has_answered", has_answered_);
  out.add("period_ms", period_ns_ / ns_per_ms);
  out.end_object();
}

bool has_subject(const response_row& row, std::string_view subject) noexcept {
  const std::string_view front = row.subject.front.view();
  return row.subject.is_cut != 0 ? subject.starts_with(front) : subject == front;
}

std::vector<const response_row*> worst_responders(const snapshot& from, std::string_view account) {
  // Each key takes a pass over a histogram, so it is computed once.
  using rank = std::pair<std::uint64_t, std::uint64_t>;
  std::multimap<rank, const response_row*, std::greater<>> ranked;
  for (const response_row& each : from.responses)
    if (account.empty() || from.accounts->name_of(each.account_id) == account)
      ranked.emplace(rank(each.recent.unanswered, response_summary(each).time_ns(0.5).value_or(0)),
                     &each);
  std::vector<const response_row*> all;
  all.reserve(ranked.size());
  for (const auto& each : ranked) all.push_back(each.second);
  return all;
}

void add_response_metrics(metrics_text& out, const snapshot& from) {
  const std::vector<response_series> all = busiest_response_series(from);
  const auto add = [&](std::string_view name, std::string_view help, auto value_of) {
    out.begin(name, metric_type::gauge, help);
    for (const auto& [of, summary] : all)
      if (const std::optional<double> value = std::invoke(value_of, summary))
        out.add({{"account", of[0]},
                 {"subject", of[1]},
                 {"queue", of[2]},
                 {"name", of[3]},
                 {"ip", of[4]}},
                *value);
  };
  const auto seconds_at = [](double share) {
    return [share](const response_summary& one) {
      return one.time_ns(share).transform([](auto ns) { return static_cast<double>(ns) / 1e9; });
    };
  };
  if (all.empty()) return;
  add("service_requests_per_second", "requests to one instance of a service, over 15 to 30 s",
      &response_summary::requests_per_second);
  add("service_unanswered_per_second",
      "requests that one instance has not answered in time; sampled",
      &response_summary::unanswered_per_second);
  add("service_response_median_seconds",
      "median time from the delivery of a request to its reply; sampled", seconds_at(0.5));
  add("service_response_p99_seconds",
      "99th percentile of the time from a request to its reply; sampled", seconds_at(0.99));
}

}  // namespace wirebird::control
