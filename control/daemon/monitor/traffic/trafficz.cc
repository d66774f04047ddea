#include "control/common/go_text.hh"
#include "control/common/json_text.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/lists/json_selection.hh"
#include "control/daemon/monitor/text/connection_text.hh"
#include "control/daemon/monitor/text/page_head.hh"
#include "control/daemon/monitor/traffic/summary.hh"

#include <algorithm>
#include <cmath>
#include <limits>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::control {

namespace {

constexpr std::uint64_t busiest_default = 20;
constexpr std::uint64_t busiest_max = 256;

void add_busy_subjects(json_text& out, std::string_view key, const snapshot& from,
                       const std::vector<subject_traffic>& list) {
  out.begin_array(key);
  for (const subject_traffic& each : list) {
    out.begin_object();
    out.add("account", each.account);
    out.add("subject", each.subject);
    out.add("msgs_per_sec", each.rate.msgs);
    out.add("bytes_per_sec", each.rate.bytes);
    out.add("link_msgs_per_sec", each.link_rate.msgs);
    out.add("link_bytes_per_sec", each.link_rate.bytes);
    out.add("msgs", each.total.msgs);
    out.add("bytes", each.total.bytes);
    out.add("last_seen", go_time(from.wall_ns(each.last_seen_ns)));
    out.add_unless_zero("cid", each.cid);
    out.add_unless_empty("client", each.client_name);
    out.end_object();
  }
  out.end_array();
}

void add_busy_clients(json_text& out, std::string_view key, const std::vector<client_traffic>& list,
                      bool of_publishers, bool with_auth) {
  out.begin_array(key);
  for (const client_traffic& each : list) {
    out.begin_object();
    out.add("cid", each.row->cid);
    out.add_unless_empty("name", each.row->name.view());
    if (with_auth) out.add_unless_empty("user", each.row->user.view());
    out.add("account", each.account);
    out.add("ip", address_text(each.row->address));
    out.add("port", each.row->port);
    out.add("msgs_per_sec", each.rate.msgs);
    out.add("bytes_per_sec", each.rate.bytes);
    out.add("mean_msgs_per_sec",
            std::llround(of_publishers ? each.row->mean_in_msgs : each.row->mean_out_msgs));
    if (of_publishers) out.add_unless_empty("subject", shown_subject(each.row->subject));
    out.end_object();
  }
  out.end_array();
}

page render_trafficz(const snapshot& from, const traffic_filter& filter, bool with_auth) {
  if (filter.account && !from.accounts->has(*filter.account))
    throw bad_query("Account " + *filter.account + " does not exist");
  const traffic_summary summary(from, filter);
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  out.add("server_name", from.server.server_name);
  // These sums include other accounts.
  if (!filter.account) {
    out.begin_object("rates");
    out.add("in_msgs", summary.rates.in_msgs);
    out.add("in_bytes", summary.rates.in_bytes);
    out.add("out_msgs", summary.rates.out_msgs);
    out.add("out_bytes", summary.rates.out_bytes);
    out.add("no_subscriber_msgs", summary.unmatched_rate);
    out.end_object();
    out.add("no_subscriber_total", from.counter("broker.no_subscriber_msgs"));
    out.add("refused_total", from.counter("broker.publishes_refused"));
  }
  add_busy_subjects(out, "subjects", from, summary.subjects);
  add_busy_subjects(out, "no_subscriber", from, summary.unmatched);
  add_busy_subjects(out, "refused", from, summary.refused);
  add_busy_clients(out, "publishers", summary.publishers, true, with_auth);
  add_busy_clients(out, "subscribers", summary.subscribers, false, with_auth);
  out.end_object();
  return {.body = std::move(out).take()};
}

}  // namespace

page_plan plan_trafficz(const query& asked) {
  const std::string_view sort = asked.text("sort");
  if (!sort.empty() && sort != "msgs" && sort != "bytes")
    throw bad_query("invalid sorting option: " + std::string(sort) + "; use msgs or bytes");
  const std::uint64_t limit = asked.unsigned_integer("limit");
  traffic_filter filter{.limit = limit == 0 ? busiest_default : std::min(limit, busiest_max),
                        .by_bytes = sort == "bytes",
                        .ranks_mistakes_by_total = true};
  if (!asked.text("acc").empty()) filter.account = asked.text("acc");
  if (lists::list_query::is_in(asked)) filter.limit = std::numeric_limits<std::size_t>::max();
  const auto render = [filter = std::move(filter),
                       with_auth = asked.boolean("auth")](const snapshot& from) {
    return render_trafficz(from, filter, with_auth);
  };
  return lists::with_selection("trafficz", asked, {{.traffic = true}, render});
}

}  // namespace wirebird::control
