#include "control/common/go_text.hh"
#include "control/daemon/monitor/counter_help.hh"
#include "control/daemon/monitor/drops.hh"
#include "control/daemon/monitor/durability.hh"
#include "control/daemon/monitor/engine.hh"
#include "control/daemon/monitor/gatewayz.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/refused_interest.hh"
#include "control/daemon/monitor/responders.hh"
#include "control/daemon/monitor/servicez.hh"
#include "control/daemon/monitor/streams/stream_metrics.hh"
#include "control/daemon/monitor/text/account_metrics.hh"
#include "control/daemon/monitor/text/certificate_expiry.hh"
#include "control/daemon/monitor/text/metrics_text.hh"
#include "control/daemon/monitor/text/nic_metrics.hh"
#include "control/daemon/monitor/text/path_metrics.hh"
#include "control/daemon/monitor/traffic/traffic_metrics.hh"
#include "control/daemon/plane/route_rows.hh"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::control {

namespace {

using protocol::plane::worker_record;

constexpr double ns_per_second = 1e9;

/// `broker.in_msgs` as `broker_in_msgs_total`. Two counters have names of their own.
std::string metric_name(std::string_view counter) {
  if (counter == "broker.policy_replaced_msgs") return "replaced_messages_total";
  if (counter == "broker.policy_conflated_msgs") return "conflated_messages_total";
  std::string name = std::string(counter) + "_total";
  std::ranges::replace(name, '.', '_');
  return name;
}

/// A wirebird of another release may have counters that this one does not know.
std::string help_of(const std::string& counter) {
  const auto found = std::ranges::lower_bound(counter_helps, std::string_view(counter), {},
                                              &counter_help::counter);
  const bool is_known = found != counter_helps.end() && found->counter == counter;
  return is_known ? std::string(found->text) : "counter " + counter + " of another release";
}

void add_counters(metrics_text& out, const snapshot& from) {
  for (std::size_t i = 0; i < from.counter_names.size(); ++i) {
    if (from.counter_names[i].starts_with(commit_statistics_prefix)) continue;
    out.begin(metric_name(from.counter_names[i]), metric_type::counter,
              help_of(from.counter_names[i]));
    for (std::size_t worker = 0; worker < from.counters.size(); ++worker)
      if (i < from.counters[worker].size())
        out.add({{"worker", std::to_string(worker)}}, from.counters[worker][i]);
  }
}

/// One gauge for each worker. `value_of`: from a worker's number.
template <typename Value>
void add_gauge(metrics_text& out, const snapshot& from, std::string_view name,
               std::string_view help, Value value_of) {
  out.begin(name, metric_type::gauge, help);
  for (std::size_t i = 0; i < from.workers.size(); ++i)
    out.add({{"worker", std::to_string(i)}}, value_of(i));
}

void add_total(metrics_text& out, const snapshot& from, std::string_view name,
               std::string_view help, std::uint64_t worker_record::*total) {
  out.begin(name, metric_type::counter, help);
  for (std::size_t i = 0; i < from.workers.size(); ++i)
    out.add({{"worker", std::to_string(i)}}, from.workers[i].*total);
}

void add_drops(metrics_text& out, const snapshot& from) {
  out.begin(
      "drops_total", metric_type::counter,
      "everything lost, refused or closed for a reason; each is also in a counter of its own");
  for (const drop& each : drops) {
    for (std::size_t i = 0; i < from.workers.size(); ++i)
      if (const auto count = each.count(from, i))
        out.add({{"worker", std::to_string(i)}, {"what", each.what}, {"reason", each.reason}},
                *count);
  }
}

/// Upper bounds of the buckets: from 1 us on, two per power of ten.
constexpr std::uint64_t bounds_ns[] = {1'000,      3'000,      10'000,      30'000,
                                       100'000,    300'000,    1'000'000,   3'000'000,
                                       10'000'000, 30'000'000, 100'000'000, 1'000'000'000};

void add_histogram(metrics_text& out, std::string_view name, std::string_view help,
                   const std::vector<times>& of_workers) {
  out.begin(name, metric_type::histogram, help);
  for (std::size_t i = 0; i < of_workers.size(); ++i) {
    const std::string worker = std::to_string(i);
    for (const std::uint64_t bound : bounds_ns)
      out.add("_bucket",
              {{"worker", worker}, {"le", go_number(static_cast<double>(bound) / ns_per_second)}},
              std::to_string(of_workers[i].up_to(bound)));
    const std::string total = std::to_string(of_workers[i].total());
    out.add("_bucket", {{"worker", worker}, {"le", "+Inf"}}, total);
    out.add("_sum", {{"worker", worker}}, go_number(of_workers[i].sum() / ns_per_second));
    out.add("_count", {{"worker", worker}}, total);
  }
}

void add_workers(metrics_text& out, const snapshot& from) {
  add_gauge(out, from, "connections", "client connections that are open",
            [&](std::size_t i) { return from.clients(i); });
  add_gauge(out, from, "subscriptions", "subscriptions of clients",
            [&](std::size_t i) { return from.workers[i].subscriptions; });
  add_gauge(out, from, "worker_busy_ratio", "share of the last second that the worker had work",
            [&](std::size_t i) { return i < from.busy.size() ? from.busy[i] : 0.0; });
  add_gauge(out, from, "arena_used_bytes", "memory in use for payloads and output",
            [&](std::size_t i) { return from.workers[i].arena_used; });
  add_gauge(out, from, "arena_limit_bytes", "memory that payloads and output may use",
            [&](std::size_t i) { return from.workers[i].arena_limit; });
  if (from.server.transport != "kernel") {
    add_gauge(out, from, "frames_free", "free frames in the pool",
              [&](std::size_t i) { return from.workers[i].frames_free; });
    add_gauge(out, from, "receive_ring_frames", "peak backlog of the receive ring in 15 to 30 s",
              [&](std::size_t i) { return from.workers[i].receive_ring_frames; });
    add_gauge(out, from, "send_ring_bytes", "estimated peak backlog of the send ring in 15 to 30 s",
              [&](std::size_t i) { return from.workers[i].send_ring_bytes; });
  }
  add_total(out, from, "worker_page_faults_total", "page faults of the worker's thread",
            &worker_record::page_faults);
  add_total(out, from, "worker_preemptions_total", "times that another task took the worker's CPU",
            &worker_record::preemptions);
  add_gauge(out, from, "worker_iteration_max_seconds", "longest iteration since the start",
            [&](std::size_t i) {
              return static_cast<double>(from.workers[i].loop_ns_max) / ns_per_second;
            });
  add_histogram(out, "worker_iteration_seconds", "duration of iterations with work", from.loops);
  add_histogram(out, "worker_listing_seconds",
                "duration of steps that copy statistics for monitoring", from.listing);
  add_histogram(out, "message_latency_seconds",
                "time from the arrival of a message until its output is flushed", from.latency);
}

void add_server(metrics_text& out, const snapshot& from, const engine_query& engine) {
  out.begin("build_info", metric_type::gauge, "version and transport; the value is always 1");
  out.add({{"version", from.server.wirebird}, {"transport", from.server.transport}},
          std::uint64_t{1});
  out.begin("server_info", metric_type::gauge,
            "the server's name, which is empty without server_name; the value is always 1");
  const bool has_name = from.server.server_name != from.server.server_id;
  out.add({{"server_name", has_name ? std::string_view(from.server.server_name) : ""}},
          std::uint64_t{1});
  out.begin("start_time_seconds", metric_type::gauge, "start of the server, in Unix time");
  out.add({}, static_cast<double>(from.start_ns()) / ns_per_second);
  out.begin("cpu_seconds_total", metric_type::counter, "processor time that the server has used");
  out.add({}, from.cpu_seconds);
  out.begin("resident_memory_bytes", metric_type::gauge,
            "resident memory of the server and its storage engine");
  out.add({}, memory_with_engine(from, engine));
  out.begin("last_reload_failed", metric_type::gauge,
            "1 if the latest reload was refused or has failed");
  out.add({}, std::uint64_t{from.server.has_reload_failed});
  out.begin(
      "monitor_login_refusals_total", metric_type::counter,
      "monitoring requests whose login was missing, wrong, or throttled after too many guesses");
  for (const auto& [reason, count] : from.login_refusals) out.add({{"reason", reason}}, count);
  using record = protocol::plane::worker_record;
  const auto sum = [&from](std::uint64_t record::*field) {
    std::uint64_t total = 0;
    for (const record& each : from.workers) total += each.*field;
    return total;
  };
  out.begin("client_events_dropped_total", metric_type::counter,
            "client events for $SYS that were dropped because too many were waiting");
  out.add({}, sum(&record::client_events_dropped));
  out.begin("monitor_omitted_entries", metric_type::gauge,
            "connections and tokens for which the latest lists had no memory");
  out.add({}, sum(&record::rows_missing) + sum(&record::tokens_missing));
}

/// One sample for each route. `value_of`: from the figures of a route.
template <typename Value>
void add_route_metric(metrics_text& out, const snapshot& from, std::string_view name,
                      metric_type type, std::string_view help, Value value_of) {
  if (from.cluster.routes.empty()) return;
  out.begin(name, type, help);
  for (const cluster_view::route& each : from.cluster.routes)
    out.add({{"peer", each.peer_name}, {"peer_id", each.peer_id}}, value_of(from.route(each.id)));
}

void add_routes(metrics_text& out, const snapshot& from) {
  using row = protocol::plane::connection_row;
  if (!from.cluster.is_on) return;
  out.begin("routes", metric_type::gauge, "routes to other servers of the cluster");
  out.add({}, std::uint64_t{from.cluster.routes.size()});
  add_route_metric(out, from, "route_in_msgs_total", metric_type::counter,
                   "messages received over a route", [](const row& one) { return one.in_msgs; });
  add_route_metric(out, from, "route_out_msgs_total", metric_type::counter,
                   "messages sent over a route", [](const row& one) { return one.out_msgs; });
  add_route_metric(out, from, "route_in_bytes_total", metric_type::counter,
                   "headers and payload received over a route",
                   [](const row& one) { return one.in_bytes; });
  add_route_metric(out, from, "route_out_bytes_total", metric_type::counter,
                   "headers and payload sent over a route",
                   [](const row& one) { return one.out_bytes; });
  add_route_metric(out, from, "route_pending_bytes", metric_type::gauge,
                   "output that the peer has not acknowledged",
                   [](const row& one) { return one.pending_bytes; });
  add_route_metric(out, from, "route_subscriptions", metric_type::gauge,
                   "subjects and queue groups that the peer wants",
                   [](const row& one) { return std::uint64_t{one.subscriptions}; });
  add_route_metric(out, from, "route_connections", metric_type::gauge,
                   "the route and its data connections", [&from](const row& one) {
                     return std::max<std::uint64_t>(
                         connections_of_route(from.route_connections, one.cid).size(), 1);
                   });
  add_route_metric(out, from, "route_window_bytes", metric_type::gauge,
                   "the sum of the windows of a route's connections; 0 without flow control",
                   [](const row& one) { return one.route_flow.window_bytes; });
  add_route_metric(out, from, "route_waits_total", metric_type::counter,
                   "requests of the peer that a publisher wait for its subscriber",
                   [](const row& one) { return one.route_flow.waits_received; });
  add_route_metric(out, from, "route_silent", metric_type::gauge,
                   "1 while queue groups avoid the peer",
                   [](const row& one) { return std::uint64_t{one.route_flow.is_silent}; });
  add_route_metric(out, from, "route_round_trip_seconds", metric_type::gauge,
                   "last round trip of a PING; 0 before the first one",
                   [](const row& one) { return static_cast<double>(one.rtt_ns) / ns_per_second; });
}

void add_stall_metrics(metrics_text& out, const snapshot& from) {
  out.begin("subscriber_stall_seconds", metric_type::gauge,
            "how long publishers have waited for a subscriber that stalls them now");
  for (const plane_event& each : from.stalls)
    out.add({{"cid", std::to_string(each.client)}, {"name", each.name}},
            static_cast<double>(each.stalled_ms) / 1000);
}

void add_silent_ip_gateways(metrics_text& out, const snapshot& from) {
  if (from.network.devices.empty()) return;
  std::uint64_t silent = 0;
  for (const device_view& nic : from.network.devices)
    for (const protocol::plane::network_entry& gateway : nic.gateways)
      if (gateway.state == protocol::plane::entry_state::unreachable) ++silent;
  out.begin("silent_ip_gateways", metric_type::gauge,
            "IP gateways of the NICs that do not answer; /netz names them");
  out.add({}, silent);
}

void add_refused_interest(metrics_text& out, const snapshot& from) {
  out.begin("links_with_refused_interest", metric_type::gauge,
            "open links on which subscriptions of the peer were ignored: memory or a limit");
  for (const auto& [kind, count] : links_with_refused_interest(from))
    out.add({{"kind", kind}}, count);
}

void add_finding_counts(metrics_text& out, const own_findings& of) {
  out.begin("findings", metric_type::gauge,
            "active findings that this server has made without asking others; /findingz has all");
  for (const own_findings::count& each : of.counts)
    out.add({{"kind", each.kind}, {"severity", each.severity}}, each.active);
}

page render_metrics(const snapshot& from, std::uint64_t paths_max, std::uint64_t accounts_max,
                    std::uint64_t streams_max, std::uint64_t top, bool with_auth,
                    const engine_query& engine) {
  metrics_text out;
  add_server(out, from, engine);
  add_workers(out, from);
  add_nic_metrics(out, from.nic_metrics);
  add_silent_ip_gateways(out, from);
  add_routes(out, from);
  add_gateway_metrics(out, from);
  add_refused_interest(out, from);
  if (from.cluster.leaf.is_on) {
    out.begin("leafnodes", metric_type::gauge, "leaf connections, accepted and dialled");
    out.add({}, from.leaf_nodes());
  }
  add_certificate_metrics(out, from.server.tls);
  add_engine_metrics(out, from, engine);
  add_durability_metrics(out, from, engine);
  if (from.stored && !from.is_engine_down()) streams::add_metrics(out, *from.stored, streams_max);
  add_account_metrics(out, from, accounts_max);
  add_service_metrics(out, from);
  add_response_metrics(out, from);
  add_traffic_metrics(out, from, top, with_auth);
  add_path_metrics(out, from.connections, paths_max);
  add_stall_metrics(out, from);
  if (from.findings) add_finding_counts(out, *from.findings);
  add_drops(out, from);
  add_counters(out, from);
  return {.content_type = "text/plain; version=0.0.4; charset=utf-8",
          .body = std::move(out).take()};
}

}  // namespace

page_plan plan_metrics(const query& asked) {
  const std::uint64_t paths_max = asked.unsigned_integer("tcp");
  constexpr std::uint64_t accounts_default = 100;
  const std::uint64_t accounts_max =
      asked.text("accounts").empty() ? accounts_default : asked.unsigned_integer("accounts");
  constexpr std::uint64_t streams_default = 100;
  const std::uint64_t streams_max =
      asked.text("streams").empty() ? streams_default : asked.unsigned_integer("streams");
  constexpr std::uint64_t top_default = 10;
  const std::uint64_t top = asked.text("top").empty() ? top_default : asked.unsigned_integer("top");
  const auto engine = engine_varz_query();
  const auto render = [=, with_auth = asked.boolean("auth")](const snapshot& from) {
    return render_metrics(from, paths_max, accounts_max, streams_max, top, with_auth, *engine);
  };
  const rows_wanted wanted{.open = paths_max > 0,
                           .paths = paths_max > 0,
                           .accounts = true,
                           .traffic = true,
                           .responses = true,
                           .network = true};
  return {wanted, render, false, engine};
}

}  // namespace wirebird::control
