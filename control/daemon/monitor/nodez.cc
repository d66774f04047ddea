// What the dashboards of other Wirebird servers need to know beyond nats-server's endpoints.
#include "control/common/json_text.hh"
#include "control/daemon/monitor/drops.hh"
#include "control/daemon/monitor/engine.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/netz.hh"
#include "control/daemon/monitor/refused_interest.hh"
#include "control/daemon/monitor/text/connection_text.hh"
#include "control/daemon/monitor/text/link_text.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::control {

namespace {

void add_discovery(json_text& out, const snapshot& from) {
  out.begin_array("discovery");
  for (const auto& [name, source] : from.discovery) {
    out.begin_object();
    out.add("source", name);
    out.add("servers", source.servers);
    out.add_unless_empty("error", source.error);
    out.end_object();
  }
  out.end_array();
}

void add_stalling_subscribers(json_text& out, const snapshot& from) {
  out.begin_array("stalling_subscribers");
  for (const plane_event& each : from.stalls) {
    out.begin_object();
    out.add("cid", each.client);
    out.add_unless_empty("name", each.name);
    out.add("stalled_ms", each.stalled_ms);
    out.end_object();
  }
  out.end_array();
}

void add_closed_slow_consumers(json_text& out, const snapshot& from) {
  out.begin_array("closed_slow_consumers");
  for (const protocol::plane::connection_row& each : from.closed_slow) {
    out.begin_object();
    out.add("cid", each.cid);
    out.add_unless_empty("name", each.name.view());
    out.add("account", from.account_of(each));
    if (each.port != 0) out.add("ip", address_text(each.address));
    out.add("reason", each.reason.view());
    out.add("age_ms", std::max<std::int64_t>(from.monotonic_now_ns - each.stop_ns, 0) / 1'000'000);
    out.end_object();
  }
  out.end_array();
}

void add_imbalance(json_text& out, const snapshot& from) {
  constexpr double saturated_share = 0.9;
  constexpr double idle_share = 0.2;
  const auto busiest = std::ranges::max_element(from.busy);
  const auto idle = std::ranges::count_if(from.busy, [](double one) { return one < idle_share; });
  if (idle == 0 || *busiest < saturated_share) return;
  out.begin_object("imbalance");
  out.add("saturated_worker", busiest - from.busy.begin());
  out.add("idle_workers", idle);
  out.end_object();
}

/// A count since the start for each worker. A reader looks for a rise.
void add_route_saturations(json_text& out, const snapshot& from) {
  std::string counts;
  for (std::size_t worker = 0; worker < from.counters.size(); ++worker)
    counts.append(worker == 0 ? "" : ",")
        .append(std::to_string(from.counter("worker.route_saturations", worker)));
  out.add_json("route_saturations", "[" + counts + "]");
}

/// A NIC counts its drops for all rings together, so this names the fullest ring.
void add_ring_overflow(json_text& out, const snapshot& from) {
  std::uint64_t dropped = 0;
  for (const auto& worker : from.workers) dropped += worker.recent_ring_drops;
  if (dropped == 0) return;
  const auto fullest = std::ranges::max_element(
      from.workers, {}, &protocol::plane::worker_record::receive_ring_frames);
  out.begin_object("ring_overflow");
  out.add("worker", fullest - from.workers.begin());
  out.add("dropped_frames", dropped);
  out.end_object();
}

void add_refusing_links(json_text& out, const snapshot& from) {
  out.begin_object("links_with_refused_interest");
  for (const auto& [kind, count] : links_with_refused_interest(from)) out.add(kind, count);
  out.end_object();
}

/// Pairs of nanoseconds and a count since the start. A reader subtracts two of its readings.
void add_latency_buckets(json_text& out, const snapshot& from) {
  times all;
  for (const times& each : from.latency) all += each;
  std::string pairs;
  for (const auto& [ns, count] : all.buckets()) {
    pairs.append(pairs.empty() ? "[" : ",[").append(std::to_string(ns)).append(",");
    pairs.append(std::to_string(count)).append("]");
  }
  out.add_json("latency_buckets", "[" + pairs + "]");
}

page render_nodez(const snapshot& from) {
  std::uint64_t dropped = 0;
  for (const drop& each : drops)
    if (each.what == "message") dropped += from.counter(each.counter);
  const auto is_stalled = [&from](const protocol::plane::worker_record& worker) {
    const auto age = from.monotonic_now_ns - static_cast<std::int64_t>(worker.heartbeat_ns);
    return std::chrono::nanoseconds(age) > std::chrono::seconds(3);
  };
  json_text out;
  out.begin_object();
  out.add("monitor_allow", from.server.monitor_allow);
  if (!from.server.monitor_logins.empty())
    out.add("monitor_login_allow", from.server.monitor_login_allow);
  out.add("transport", from.server.transport);
  out.add("workers", from.workers.size());
  out.add("stalled_workers", std::ranges::count_if(from.workers, is_stalled));
  out.add("busiest_worker", from.busy.empty() ? 0.0 : std::ranges::max(from.busy));
  out.add("client_subscriptions", from.client_subscriptions());
  out.add("dropped_msgs", dropped);
  out.add("replaced_msgs", from.counter("broker.policy_replaced_msgs"));
  out.add("conflated_msgs", from.counter("broker.policy_conflated_msgs"));
  out.add("warnings", from.cluster.warnings);
  out.add("configured_routes", from.cluster.urls);
  add_latency_buckets(out, from);
  add_imbalance(out, from);
  add_route_saturations(out, from);
  add_discovery(out, from);
  add_stalling_subscribers(out, from);
  add_ring_overflow(out, from);
  add_refusing_links(out, from);
  add_network_faults(out, from);
  add_engine_state(out, from);
  add_closed_slow_consumers(out, from);
  add_link_states(out, "configured_links", from);
  if (from.findings) out.add_json("findings", from.findings->json);
  out.end_object();
  return {.body = std::move(out).take()};
}

}  // namespace

page_plan plan_nodez(const query&) {
  return {{.network = true}, render_nodez};
}

}  // namespace wirebird::control
