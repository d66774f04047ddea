#include "control/daemon/monitor/traffic/summary.hh"

#include "protocol/utf8.hh"

#include <algorithm>
#include <cmath>
#include <map>
#include <tuple>
#include <utility>

namespace wirebird::control {

namespace {

using protocol::plane::subject_source;

/// returns: the name of the account, or nothing if the filter excludes it.
std::optional<std::string_view> wanted_account(const snapshot& from, std::uint32_t id,
                                               const traffic_filter& filter) {
  const auto all = from.accounts->all();
  if (id >= all.size() || all[id].is_removed) return std::nullopt;
  if (filter.account && *filter.account != all[id].name) return std::nullopt;
  return all[id].name;
}

void add_amount(traffic_amount& to, std::uint64_t msgs, std::uint64_t bytes) noexcept {
  to.msgs += msgs;
  to.bytes += bytes;
}

std::uint64_t measure_of(const traffic_amount& amount, const traffic_filter& filter) noexcept {
  return filter.by_bytes ? amount.bytes : amount.msgs;
}

/// `source`: `clients` also stands for links.
std::vector<subject_traffic> busiest_subjects(const snapshot& from, const traffic_filter& filter,
                                              subject_source source) {
  std::map<std::pair<std::string_view, std::string>, subject_traffic> merged;
  for (const protocol::plane::subject_row& row : from.subjects) {
    if ((row.source == subject_source::links ? subject_source::clients : row.source) != source)
      continue;
    const auto account = wanted_account(from, row.account_id, filter);
    if (!account) continue;
    subject_traffic& sum = merged[{*account, shown_subject(row.subject)}];
    add_amount(row.source == subject_source::links ? sum.link_rate : sum.rate, row.msgs_per_second,
               row.bytes_per_second);
    add_amount(sum.total, row.msgs, row.bytes);
    if (row.cid != 0 && (sum.cid == 0 || row.last_seen_ns > sum.last_seen_ns)) {
      sum.cid = row.cid;
      sum.client_name = row.client_name.view();
    }
    sum.last_seen_ns = std::max(sum.last_seen_ns, row.last_seen_ns);
  }
  std::vector<subject_traffic> list;
  for (auto& [key, sum] : merged) {
    std::tie(sum.account, sum.subject) = key;
    list.push_back(std::move(sum));
  }
  std::ranges::stable_sort(list, std::ranges::greater(), [&filter](const subject_traffic& one) {
    return std::pair(measure_of(one.rate, filter) + measure_of(one.link_rate, filter),
                     one.last_seen_ns);
  });
  if (source != subject_source::clients && filter.ranks_mistakes_by_total)
    std::ranges::stable_sort(list, std::ranges::greater(), [&](const subject_traffic& one) {
      constexpr double minute_ns = 60e9;
      // A subject that has had messages for several seconds is expected to go on for a minute.
      const std::uint64_t total = measure_of(one.total, filter),
                          rate = measure_of(one.rate, filter);
      const std::uint64_t expected = 60 * std::min(rate, (total - std::min(rate, total)) / 2);
      return std::log2(static_cast<double>(total + expected)) +
             static_cast<double>(one.last_seen_ns) / minute_ns;
    });
  list.resize(std::min(list.size(), filter.limit));
  return list;
}

std::vector<client_traffic> busiest_clients(const snapshot& from, const traffic_filter& filter,
                                            bool publishers) {
  std::map<std::uint64_t, client_traffic> by_id;
  for (const protocol::plane::busy_client_row& row : from.busy_clients) {
    const traffic_amount rate = publishers
                                    ? traffic_amount{row.rates.in_msgs, row.rates.in_bytes}
                                    : traffic_amount{row.rates.out_msgs, row.rates.out_bytes};
    const auto account = wanted_account(from, row.account_id, filter);
    if (!account || rate.msgs == 0) continue;
    client_traffic& known = by_id[row.cid];
    if (rate.msgs > known.rate.msgs) known = {&row, *account, rate};
  }
  std::vector<client_traffic> list;
  list.reserve(by_id.size());
  for (const auto& [id, one] : by_id) list.push_back(one);
  std::ranges::stable_sort(list, std::ranges::greater(), [&filter](const client_traffic& one) {
    return measure_of(one.rate, filter);
  });
  list.resize(std::min(list.size(), filter.limit));
  return list;
}

}  // namespace

traffic_summary::traffic_summary(const snapshot& from, const traffic_filter& filter)
    : subjects(busiest_subjects(from, filter, subject_source::clients)),
      unmatched(busiest_subjects(from, filter, subject_source::unmatched)),
      refused(busiest_subjects(from, filter, subject_source::refused)),
      publishers(busiest_clients(from, filter, true)),
      subscribers(busiest_clients(from, filter, false)) {
  for (const protocol::plane::history_row& each : from.last_windows) {
    rates.in_msgs += each.rates.in_msgs;
    rates.in_bytes += each.rates.in_bytes;
    rates.out_msgs += each.rates.out_msgs;
    rates.out_bytes += each.rates.out_bytes;
    unmatched_rate += each.unmatched_per_second;
  }
}

std::string as_utf8(std::string_view text) {
  std::string utf8;
  while (!text.empty()) {
    const std::size_t length = protocol::utf8_length(text);
    utf8 += length > 0 ? text.substr(0, length) : protocol::utf8_replacement;
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return utf8;
}

std::string shown_subject(const protocol::plane::subject_text& subject) {
  return as_utf8(subject.front.view()) + (subject.is_cut != 0 ? "..." : "");
}

}  // namespace wirebird::control
