#include "control/common/go_text.hh"
#include "control/common/json_text.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/text/page_head.hh"
#include "control/daemon/monitor/text/rules_text.hh"
#include "control/daemon/monitor/text/subscription_text.hh"
#include "control/daemon/plane/route_rows.hh"
#include "protocol/route/compression.hh"

namespace wirebird::control {

namespace {

void add_flow_statistics(json_text& out, const protocol::plane::route_flow_record& flow) {
  out.add("is_silent", flow.is_silent != 0);
  out.add("window_bytes", flow.window_bytes);
  out.add("window_waits", flow.window_waits);
  out.add("waits_sent", flow.waits_sent);
  out.add("waits_received", flow.waits_received);
}

void add_route_connections(json_text& out, const snapshot& from, std::uint64_t route) {
  out.begin_array("connections");
  for (const auto& each : connections_of_route(from.route_connections, route)) {
    out.begin_object();
    out.add("id", each.cid);
    out.add("worker", each.route_flow.worker);
    out.add("port", each.port);
    out.add("pending_size", each.pending_bytes);
    out.add("in_msgs", each.in_msgs);
    out.add("out_msgs", each.out_msgs);
    out.add("in_bytes", each.in_bytes);
    out.add("out_bytes", each.out_bytes);
    add_flow_statistics(out, each.route_flow);
    out.end_object();
  }
  out.end_array();
}

void add_route(json_text& out, const snapshot& from, const cluster_view::route& one,
               subscription_detail detail) {
  const protocol::plane::connection_row figures = from.route(one.id);
  const std::int64_t now = from.monotonic_now_ns;
  const bool is_known = figures.cid != 0;
  const std::int64_t start_ns = is_known ? figures.start_ns : now;
  const std::int64_t active_ns = is_known ? figures.last_activity_ns : now;
  out.begin_object();
  out.add("rid", one.id);
  out.add("remote_id", one.peer_id);
  out.add("remote_name", one.peer_name);
  out.add("did_solicit", one.is_own_dial);
  out.add("is_configured", one.is_configured);
  out.add("ip", one.ip);
  out.add("port", one.port);
  out.add("start", go_time(from.wall_ns(start_ns)));
  out.add("last_activity", go_time(from.wall_ns(active_ns)));
  out.add("rtt", round_trip(figures.rtt_ns));
  out.add("uptime", uptime(now - start_ns));
  out.add("idle", uptime(now - active_ns));
  add_rules(out, "import", one.import_rules);
  add_rules(out, "export", one.export_rules);
  out.add("pending_size", figures.pending_bytes);
  out.add("in_msgs", figures.in_msgs);
  out.add("out_msgs", figures.out_msgs);
  out.add("in_bytes", figures.in_bytes);
  out.add("out_bytes", figures.out_bytes);
  out.add("subscriptions", figures.subscriptions);
  add_subscriptions(out, from, one.id, detail);
  out.add("compression",
          compression_name(static_cast<protocol::compression_mode>(figures.compression)));
  out.begin_object("wirebird");
  out.add("remote_name", one.peer_name);
  out.add("is_leaving", one.is_leaving);
  out.add("connect_urls", one.client_urls);
  if (figures.route_flow.route != 0) {
    add_flow_statistics(out, figures.route_flow);
    add_route_connections(out, from, one.id);
  }
  out.end_object();
  out.end_object();
}

page render_routez(const snapshot& from, subscription_detail detail) {
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  out.add("server_name", from.server.server_name);
  add_rules(out, "import", from.cluster.import_rules);
  add_rules(out, "export", from.cluster.export_rules);
  out.add("num_routes", from.cluster.routes.size());
  out.begin_array("routes");
  for (const cluster_view::route& each : from.cluster.routes) add_route(out, from, each, detail);
  out.end_array();
  out.end_object();
  return {.body = std::move(out).take()};
}

}  // namespace

page_plan plan_routez(const query& asked) {
  const subscription_detail detail = read_subs(asked);
  page_plan plan{{}, [detail](const snapshot& from) { return render_routez(from, detail); }};
  if (detail != subscription_detail::none)
    plan.lists = [](const snapshot& from) {
      std::vector<std::uint64_t> ids;
      for (const cluster_view::route& each : from.cluster.routes) ids.push_back(each.id);
      return subscriptions_of(std::move(ids), {.of_links = true});
    };
  return plan;
}

}  // namespace wirebird::control
