// The rules about what clients publish.
#include "control/common/internal_subjects.hh"
#include "control/daemon/findings/rules.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <functional>
#include <vector>

namespace wirebird::control::findings {

namespace {

using boost::json::value;

std::string subject_key(const value& row) {
  return name_at(row, "/account") + ' ' + name_at(row, "/subject");
}

part name_subject(finding& in, const value& row) {
  in.about("subject", name_at(row, "/subject")).about("account", name_at(row, "/account"));
  return {name_at(row, "/subject"), "subject"};
}

/// returns: the rows of this list that have had a message lately, with the largest count first.
std::vector<const value*> recent_rows(const value& traffic, std::string_view list) {
  const std::int64_t now_ns = read_time(name_at(traffic, "/now"));
  std::vector<const value*> rows;
  for (const value& each : list_at(traffic, list))
    if (now_ns - read_time(name_at(each, "/last_seen")) < recent_ns) rows.push_back(&each);
  std::ranges::stable_sort(rows, std::greater(),
                           [](const value* row) { return number_at(*row, "/msgs"); });
  return rows;
}

/// The list of all subjects has the unmatched messages too, but no later than the other list.
bool has_found_subscriber(const value& traffic, const value& unmatched) {
  constexpr std::int64_t margin_ns = 2'000'000'000;
  return std::ranges::any_of(list_at(traffic, "/subjects"), [&](const value& each) {
    return json_at(each, "/subject") == json_at(unmatched, "/subject") &&
           json_at(each, "/account") == json_at(unmatched, "/account") &&
           read_time(name_at(each, "/last_seen")) >
               read_time(name_at(unmatched, "/last_seen")) + margin_ns;
  });
}

void end_with_publisher(finding& one, const value& row) {
  one << " on " << its_node() << ": " << grouped(number_at(row, "/msgs")) << " so far";
  if (number_at(row, "/cid") != 0) one << ", the last from " << name_client(one, row, "/client");
  one << ".";
}

}  // namespace

void judge_subjects(observations& out, const node_report& of) {
  for (const value* const row : recent_rows(of.traffic, "/no_subscriber")) {
    // Replies that came too late count together, under a subject that ends in a wildcard.
    const std::string subject = name_at(*row, "/subject");
    if (is_internal_subject(subject) || subject.ends_with(".>") ||
        has_found_subscriber(of.traffic, *row))
      continue;
    finding& one = out.add("no_subscriber", of.node, subject_key(*row));
    one << "Messages to " << name_subject(one, *row) << " find no subscriber";
    end_with_publisher(one, *row);
  }
  for (const value* const row : recent_rows(of.traffic, "/refused")) {
    finding& one = out.add("publish_refused", of.node, subject_key(*row));
    one << "Messages to " << name_subject(one, *row) << " are refused by permissions";
    end_with_publisher(one, *row);
  }
}

void judge_publishers(observations& out, std::span<const node_report> all, const book& earlier) {
  constexpr double rate_min = 1000;
  constexpr double share_min = 0.5;
  constexpr double lasting_factor = 0.7;
  double total = 0;
  for (const node_report& each : all) total += static_cast<double>(each.in_msgs_per_sec);
  for (const node_report& each : all)
    for (const value& row : list_at(each.traffic, "/publishers")) {
      const double rate = real_at(row, "/msgs_per_sec");
      const double least = std::max(rate_min, share_min * total);
      if (rate < lasting_factor * least) continue;
      finding& one = out.add("flood", each.node, std::to_string(number_at(row, "/cid")));
      if (rate < least && !earlier.is_active(one.id)) {
        out.list.pop_back();
        continue;
      }
      one << name_client(one, row) << " on " << its_node() << " publishes "
          << grouped(static_cast<std::uint64_t>(rate)) << " messages a second";
      if (name_at(row, "/subject").empty())
        one << " to several subjects";
      else
        one << ", mostly to " << name_subject(one, row);
      const double share = rate / std::max(total, rate);
      one << part{": " + percent_text(100 * share) + " of the tier's traffic", tier_part} << ".";
    }
}

}  // namespace wirebird::control::findings
