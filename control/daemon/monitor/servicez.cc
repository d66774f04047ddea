#include "control/daemon/monitor/servicez.hh"

#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/lists/json_selection.hh"
#include "control/daemon/monitor/responders.hh"
#include "control/daemon/monitor/service_table.hh"
#include "control/daemon/monitor/text/connection_text.hh"
#include "control/daemon/monitor/text/page_head.hh"
#include "control/daemon/monitor/traffic/summary.hh"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::control {

namespace {

constexpr std::uint64_t services_shown = 1024;  // unless `limit` says another number

/// An empty text matches every service.
struct servicez_options {
  std::string name, kind, account;
  std::uint64_t limit = services_shown;
  bool has_all_services = false;  ///< `limit` applies to them only after a search

  [[nodiscard]] bool excludes(const service_table::key& key) const {
    const auto differs = [](std::string_view wanted, std::string_view found) {
      return !wanted.empty() && wanted != found;
    };
    return differs(name, std::get<0>(key)) || differs(kind, std::get<1>(key)) ||
           differs(account, std::get<2>(key));
  }
};

/// `row`: of a connection or of its responses.
void add_service_client(json_text& out, const auto& row) {
  out.add("cid", row.cid);
  out.add_unless_empty("client", row.name.view());
  out.add("ip", address_text(row.address));
  out.add("port", row.port);
}

void add_instance(json_text& out, const snapshot& from, const placed_instance& one) {
  const service_instance& said = one.said;
  out.begin_object();
  out.add("id", said.id);
  out.add("version", said.version);
  out.add("node", one.node);
  // A balancer takes every address that it finds.
  if (said.silent_ms == 0) out.add_unless_empty("http", said.http);
  out.add("rtt_ms", static_cast<double>(said.rtt_us) / 1000);
  out.add("requests", said.requests);
  out.add("errors", said.errors);
  if (!one.is_counted) out.add("counts_unknown", true);
  out.add_unless_zero("processing_time", said.processing_ns);
  out.add_unless_zero("average_processing_time", said.average_processing_ns());
  if (said.silent_ms != 0) {
    out.add("is_answering", false);
    out.add("silent_ms", said.silent_ms);
  }
  const auto client = std::ranges::lower_bound(from.connections, one.cid, {},
                                               &protocol::plane::connection_row::cid);
  if (client != from.connections.end() && client->cid == one.cid)
    add_service_client(out, *client);
  else if (!one.responses.empty())
    add_service_client(out, *one.responses.front());
  response_summary responses;
  for (const auto* const each : one.responses) responses.add(*each);
  responses.write(out);
  out.end_object();
}

void add_service(json_text& out, const snapshot& from, const service_table::key& key,
                 const std::vector<placed_instance>& instances) {
  const auto& [name, kind, account] = key;
  std::uint64_t requests = 0, errors = 0;
  std::set<std::string_view> subjects;
  std::set<const protocol::plane::response_row*> rows;  // instances may share a connection
  for (const placed_instance& each : instances) {
    requests += each.said.requests;
    errors += each.said.errors;
    for (const auto& served : each.said.endpoints) subjects.insert(served.subject);
    rows.insert(each.responses.begin(), each.responses.end());
  }
  out.begin_object();
  out.add("name", name);
  out.add("kind", kind);
  out.add("account", account);
  out.add("num_instances", instances.size());
  out.add("requests", requests);
  out.add("errors", errors);
  response_summary responses;
  for (const auto* const each : rows) responses.add(*each);
  responses.write(out);
  out.begin_array("subjects");
  for (const std::string_view each : subjects) out.element(each);
  out.end_array();
  out.begin_array("instances");
  for (const placed_instance& each : instances) add_instance(out, from, each);
  out.end_array();
  out.end_object();
}

/// `table`: names their instances; may be null.
void add_responders(json_text& out, const snapshot& from, const servicez_options& options,
                    const service_table* table) {
  auto all = worst_responders(from, options.account);
  const auto owner_of = [table](const auto* row) {
    return table ? table->owner_of(*row) : nullptr;
  };
  if (!options.name.empty())
    std::erase_if(all, [&](const auto* row) {
      const auto* const owner = owner_of(row);
      return !has_subject(*row, options.name) && (owner == nullptr || owner->first != options.name);
    });
  out.add("num_responders", all.size());
  all.resize(std::min<std::uint64_t>(all.size(), options.limit));
  out.begin_array("responders");
  for (const protocol::plane::response_row* const each : all) {
    out.begin_object();
    out.add("account", from.accounts->name_of(each->account_id));
    out.add("subject", shown_subject(each->subject));
    out.add_unless_empty("queue", each->queue.view());
    add_service_client(out, *each);
    out.add("node", from.server.server_name);
    if (const auto* const owner = owner_of(each)) {
      out.add("service", owner->first);
      out.add("instance", owner->second);
    }
    response_summary(*each).write(out);
    out.end_object();
  }
  out.end_array();
}

page render_responders(const snapshot& from, const servicez_options& options) {
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  add_responders(out, from, options, nullptr);
  out.end_object();
  return {.body = std::move(out).take()};
}

page render_incomplete_catalogue(const services_report& report) {
  protocol::json_object_writer out;
  out.add("error", "the catalogue has not asked the services yet");
  out.add_if_set("login_error", report.login_error);
  return {.status = 503, .body = std::move(out).finish()};
}

page render_servicez(const snapshot& from, servicez_options options) {
  const auto report = from.services ? services_report::parse(*from.services) : services_report();
  // A balancer must not take a catalogue that has not asked yet for an empty one.
  if (from.services && !report.is_complete) return render_incomplete_catalogue(report);
  // It needs no subscriptions either, and must not send its traffic to another account's instance.
  if (options.kind != "http")
    static_cast<void>(from.listed());
  else if (options.account.empty())
    options.account = from.server.services_account;
  service_table table(from, report);
  std::erase_if(table.services, [&](const auto& one) { return options.excludes(one.first); });
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  out.add("catalogue", report.is_complete);
  if (from.services) out.add("account", from.server.services_account);
  out.add_unless_empty("login_error", report.login_error);
  out.add_unless_zero("omitted_accounts", report.omitted_accounts);
  out.add("num_services", table.services.size());
  out.begin_array("services");
  for (std::uint64_t left = options.limit; const auto& [key, instances] : table.services) {
    if (left-- == 0 && !options.has_all_services) break;
    add_service(out, from, key, instances);
  }
  out.end_array();
  add_responders(out, from, options, &table);
  out.end_object();
  return {.body = std::move(out).take()};
}

}  // namespace

page_plan plan_servicez(const query& asked) {
  servicez_options options{std::string(asked.text("name")), std::string(asked.text("kind")),
                           std::string(asked.text("acc"))};
  if (const std::uint64_t limit = asked.unsigned_integer("limit")) options.limit = limit;
  if (asked.boolean("measured"))
    return {{.responses = true},
            [options](const snapshot& from) { return render_responders(from, options); }};
  options.has_all_services = lists::list_query::is_in(asked);
  return lists::with_selection(
      "servicez", asked,
      {.rows = {.open = true, .responses = true},
       .render = [options](const snapshot& from) { return render_servicez(from, options); },
       .lists = service_table::list_for});
}

void add_service_metrics(metrics_text& out, const snapshot& from) {
  if (!from.services) return;
  const services_report report = services_report::parse(*from.services);
  out.begin("catalogue_up", metric_type::gauge,
            "1 if the catalogue has asked, and its login, if any, works");
  out.add({}, std::uint64_t{report.is_complete && report.login_error.empty()});
  out.begin("catalogue_info", metric_type::gauge,
            "account of the HTTP gateway; the value is always 1");
  out.add({{"account", from.server.services_account}}, std::uint64_t{1});
  out.begin("catalogue_omitted_answers_total", metric_type::counter,
            "answers of instances that exceeded a limit of the catalogue");
  out.add({}, report.omitted_answers);
  std::map<std::pair<std::string_view, std::string_view>, std::uint64_t> instances;
  for (const service_instance& each : report.instances)
    if (each.silent_ms == 0) ++instances[{each.name, each.account}];
  if (!instances.empty())
    out.begin("service_instances", metric_type::gauge,
              "instances that answer in the cluster; outside the gateway's account, with the label "
              "account");
  for (const auto& [key, count] : instances) {
    if (key.second.empty())
      out.add({{"service", key.first}}, count);
    else
      out.add({{"service", key.first}, {"account", key.second}}, count);
  }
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
