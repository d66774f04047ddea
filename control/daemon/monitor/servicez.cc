#include "control/daemon/monitor/servicez.hh"

#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/text/page_head.hh"
#include "control/registry/instance.hh"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace wirebird::control {

namespace {

constexpr std::uint64_t services_shown = 1024;  // unless `limit` says another number

struct placed_instance {
  service_instance said;
  std::string_view node;  ///< the server's name; empty: unknown
  bool is_counted = true;
};
/// By name, kind and account.
using service_table = std::map<std::tuple<std::string, std::string_view, std::string_view>,
                               std::vector<placed_instance>>;

std::string_view node_of(const snapshot& from, const listed_subscription& one) {
  if (!one.is_of_route()) return from.server.server_name;
  const auto found = std::ranges::find(from.cluster.routes, one.cid, &cluster_view::route::id);
  return found != from.cluster.routes.end() ? found->peer_name : std::string_view();
}

/// An instance is where the subscription of its own subject is.
void add_announced(service_table& all, const snapshot& from, const services_report& report) {
  std::map<std::string_view, std::string_view> nodes;
  const std::string stats = stats_subject(report.prefix);
  for (const listed_subscription& each : from.listed())
    if (each.subject.starts_with(stats) && from.account_of(each) == from.server.services_account)
      nodes[each.subject] = node_of(from, each);
  for (const service_instance& each : report.instances) {
    const auto node = nodes.find(each.own_subject(report.prefix));
    all[{each.name, each.http.empty() ? "nats" : "http", from.server.services_account}].push_back(
        {each, node != nodes.end() ? node->second : std::string_view()});
  }
}

/// Members of queue groups that are no endpoint of an announced service. A route tells of a group,
/// not of its members, so all members at another server are one instance.
void add_queue_members(service_table& all, const snapshot& from, const services_report& report) {
  std::set<std::string_view> announced;
  for (const service_instance& each : report.instances)
    for (const auto& one : each.endpoints) announced.insert(one.subject);
  std::map<std::uint64_t, std::int64_t> round_trips;
  for (const auto& each : from.connections) round_trips[each.cid] = each.rtt_ns;
  for (const auto& each : from.routes) round_trips[each.cid] = each.rtt_ns;
  for (const listed_subscription& each : from.listed()) {
    if (each.queue.empty() || each.subject.starts_with('$')) continue;
    const std::string_view account = from.account_of(each);
    if (account == from.server.services_account && announced.contains(each.subject)) continue;
    const std::string subject(each.subject);
    service_instance made{.id = (each.is_of_route() ? "rid-" : "cid-") + std::to_string(each.cid),
                          .endpoints = {{"", subject}},
                          .requests = each.msgs,
                          .rtt_us = static_cast<std::uint64_t>(round_trips[each.cid] / 1000)};
    all[{subject, "queue", account}].push_back(
        {std::move(made), node_of(from, each), !each.is_of_route()});
  }
}

void add_instance(json_text& out, const placed_instance& one) {
  out.begin_object();
  out.add("id", one.said.id);
  out.add("version", one.said.version);
  out.add("node", one.node);
  out.add_unless_empty("http", one.said.http);
  out.add("rtt_ms", static_cast<double>(one.said.rtt_us) / 1000);
  out.add("requests", one.said.requests);
  out.add("errors", one.said.errors);
  if (!one.is_counted) out.add("counts_unknown", true);
  out.end_object();
}

void add_service(json_text& out, const service_table::value_type& one) {
  const auto& [name, kind, account] = one.first;
  std::uint64_t requests = 0, errors = 0;
  std::set<std::string_view> subjects;
  for (const placed_instance& each : one.second) {
    requests += each.said.requests;
    errors += each.said.errors;
    for (const auto& served : each.said.endpoints) subjects.insert(served.subject);
  }
  out.begin_object();
  out.add("name", name);
  out.add("kind", kind);
  out.add("account", account);
  out.add("num_instances", one.second.size());
  out.add("requests", requests);
  out.add("errors", errors);
  out.begin_array("subjects");
  for (const std::string_view each : subjects) out.element(each);
  out.end_array();
  out.begin_array("instances");
  for (const placed_instance& each : one.second) add_instance(out, each);
  out.end_array();
  out.end_object();
}

/// An empty member matches every service.
struct service_filter {
  std::string name, kind, account;

  [[nodiscard]] bool excludes(const service_table::key_type& key) const {
    const auto differs = [](std::string_view wanted, std::string_view found) {
      return !wanted.empty() && wanted != found;
    };
    return differs(name, std::get<0>(key)) || differs(kind, std::get<1>(key)) ||
           differs(account, std::get<2>(key));
  }
};

page render_servicez(const snapshot& from, const service_filter& filter, std::uint64_t limit) {
  const auto report = from.services ? services_report::parse(*from.services) : services_report();
  // A balancer must not take a catalogue that has not asked yet for an empty one.
  if (from.services && !report.is_complete)
    return {.status = 503, .body = R"({"error":"the catalogue is not logged in"})"};
  service_table all;
  add_announced(all, from, report);
  add_queue_members(all, from, report);
  std::erase_if(all, [&](const auto& one) { return filter.excludes(one.first); });
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  out.add("catalogue", report.is_complete);
  if (from.services) out.add("account", from.server.services_account);
  out.add("num_services", all.size());
  out.begin_array("services");
  for (auto each = all.begin(); each != all.end() && limit-- > 0; ++each) add_service(out, *each);
  out.end_array();
  out.end_object();
  return {.body = std::move(out).take()};
}

}  // namespace

page_plan plan_servicez(const query& asked) {
  const std::uint64_t limit = asked.unsigned_integer("limit");
  service_filter filter{std::string(asked.text("name")), std::string(asked.text("kind")),
                        std::string(asked.text("acc"))};
  return {{.open = true, .subscriptions = true},
          [filter = std::move(filter), limit](const snapshot& from) {
            return render_servicez(from, filter, limit != 0 ? limit : services_shown);
          }};
}

void add_service_metrics(metrics_text& out, const snapshot& from) {
  if (!from.services) return;
  const services_report report = services_report::parse(*from.services);
  out.begin("catalogue_up", metric_type::gauge, "1 if the catalogue has logged in and asked");
  out.add({}, std::uint64_t{report.is_complete});
  out.begin("catalogue_info", metric_type::gauge,
            "account of the catalogue and the HTTP gateway; the value is always 1");
  out.add({{"account", from.server.services_account}}, std::uint64_t{1});
  out.begin("catalogue_omitted_answers_total", metric_type::counter,
            "answers of instances that exceeded a limit of the catalogue");
  out.add({}, report.omitted_answers);
  services_report::figures instances;
  for (const service_instance& each : report.instances) ++instances[each.name];
  if (!instances.empty())
    out.begin("service_instances", metric_type::gauge, "instances that answer in the cluster");
  for (const auto& [name, count] : instances) out.add({{"service", name}}, count);
  if (report.results.empty()) return;
  out.begin("http_gateway_requests_total", metric_type::counter, "requests by what became of them");
  for (const auto& [name, count] : report.results) out.add({{"result", name}}, count);
  out.begin("http_gateway_cuts_total", metric_type::counter, "connections that the gateway cut");
  for (const auto& [name, count] : report.cuts) out.add({{"reason", name}}, count);
  out.begin("http_gateway_connections", metric_type::gauge, "open connections of HTTP clients");
  out.add({}, report.connections);
  out.begin("http_gateway_held_bytes", metric_type::gauge, "memory of requests and responses");
  out.add({}, report.held_bytes);
}

}  // namespace wirebird::control
