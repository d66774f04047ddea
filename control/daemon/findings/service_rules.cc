// The rules about subscribers that answer requests. The brokers measure them.
#include "control/common/internal_subjects.hh"
#include "control/daemon/findings/rules.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>
#include <vector>

namespace wirebird::control::findings {

namespace {

using boost::json::value;

struct responder {
  const node_report* on;
  const value* row;
  double median_ms;  ///< negative if too few answers were timed
};

/// The subscriptions with one account, subject and queue group, on all nodes.
struct siblings {
  std::vector<responder> members;
  std::vector<double> medians;  ///< of the members that have one, ascending
  bool has_answered = false;    ///< any member, ever
  bool is_answering = false;    ///< any member, lately
};

std::string group_key(const value& row) {
  return name_at(row, "/account") + ' ' + name_at(row, "/subject") + ' ' + name_at(row, "/queue");
}

std::string time_text(double ms) {
  if (ms < 1) return std::to_string(std::llround(1000 * ms)) + " \u00b5s";
  return grouped(static_cast<std::uint64_t>(std::llround(ms))) + " ms";
}

/// Begins a sentence about one member.
finding& add_responder(observations& out, known_kind what, const responder& one,
                       const std::string& group) {
  const value& row = *one.row;
  finding& made = out.add(what, one.on->node, std::to_string(number_at(row, "/cid")) + ' ' + group);
  made.about("subject", name_at(row, "/subject")).about("queue", name_at(row, "/queue"));
  made.about("service", name_at(row, "/service")).about("instance", name_at(row, "/instance"));
  made << name_client(made, row, "/client");
  if (number_at(row, "/port") != 0) made << " (" << name_at(row, "/ip") << ")";
  return made << " on " << its_node();
}

/// Outside a queue group, each subscriber gets every request, and may leave it to another one.
bool has_stopped(const responder& one, const siblings& group) {
  constexpr std::uint64_t unanswered_min = 3;
  const value& figures = json_at(*one.row, "/responses");
  const bool is_needed =
      name_at(*one.row, "/queue").empty() ? !group.is_answering : group.has_answered;
  return is_needed && number_at(figures, "/unanswered_in_a_row") >= unanswered_min &&
         real_at(figures, "/recent_unanswered") > 0;
}

void judge_silence(observations& out, const responder& one, const std::string& group,
                   tier::moment now) {
  const value& figures = json_at(*one.row, "/responses");
  add_responder(out, "service_silent", one, group)
          .since(now.wall_ns -
                 std::int64_t{number_at<std::uint32_t>(figures, "/waiting_ms")} * 1'000'000)
      << " has stopped answering requests to " << part{name_at(*one.row, "/subject"), "service"}
      << ": " << grouped(number_at(figures, "/unanswered_in_a_row")) << " in a row have no reply.";
}

void judge_speed(observations& out, const responder& one, const siblings& all,
                 const std::string& group, const book& earlier) {
  // Shorter times differ by chance on a busy machine, and cause no timeouts.
  constexpr double median_ms_min = 100;
  constexpr double factor_min = 5;
  constexpr double lasting_factor = 0.6;
  if (all.medians.size() < 2 || name_at(*one.row, "/queue").empty()) return;
  // For a member in the slower half, this is the median of the others.
  const double usual_ms = all.medians[(all.medians.size() - 2) / 2];
  const double least_ms = std::max(median_ms_min, factor_min * usual_ms);
  if (one.median_ms < lasting_factor * least_ms) return;
  finding& made = add_responder(out, "service_slow", one, group);
  if (one.median_ms < least_ms && !earlier.is_active(made.id)) return out.list.pop_back();
  made << " answers requests to " << part{name_at(*one.row, "/subject"), "service"} << " in "
       << time_text(one.median_ms)
       << " (99th percentile: " << time_text(real_at(*one.row, "/responses/p99_ms")) << ")"
       << ", far slower than the other instances"
       << part{", which take " + time_text(usual_ms), tier_part} << ".";
}

}  // namespace

void judge_services(observations& out, std::span<const node_report> all, const book& earlier,
                    tier::moment now) {
  constexpr std::uint64_t samples_min = 5;
  std::map<std::string, siblings> groups;
  for (const node_report& node : all)
    for (const value& row : list_at(node.services, "/responders")) {
      if (is_internal_subject(name_at(row, "/subject"))) continue;
      siblings& group = groups[group_key(row)];
      const value& figures = json_at(row, "/responses");
      const bool is_timed = number_at(figures, "/samples") >= samples_min;
      group.members.push_back({&node, &row, is_timed ? real_at(figures, "/median_ms") : -1});
      if (is_timed) group.medians.push_back(group.members.back().median_ms);
      group.has_answered = group.has_answered || json_at(figures, "/has_answered") != false;
      group.is_answering = group.is_answering || real_at(figures, "/recent_answered") > 0;
    }
  for (auto& [key, group] : groups) {
    std::ranges::sort(group.medians);
    for (const responder& each : group.members)
      if (has_stopped(each, group))
        judge_silence(out, each, key, now);
      else
        judge_speed(out, each, group, key, earlier);
  }
}

}  // namespace wirebird::control::findings
