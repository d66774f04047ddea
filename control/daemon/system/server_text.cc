#include "control/daemon/system/server_text.hh"

#include "control/common/go_text.hh"
#include "control/daemon/monitor/engine.hh"
#include "control/daemon/monitor/gatewayz.hh"
#include "control/daemon/monitor/text/account_text.hh"
#include "control/daemon/monitor/text/server_fields.hh"
#include "protocol/server_description.hh"
#include "protocol/statsz_role.hh"

#include <algorithm>
#include <string_view>
#include <thread>
#include <utility>

namespace wirebird::control {

namespace {

/// Counted at the start, because the sandbox allows no file later.
const unsigned machine_cores = std::thread::hardware_concurrency();

std::size_t active_accounts(const snapshot& from) {
  return static_cast<std::size_t>(std::ranges::count_if(
      from.account_totals, [](const account_statistics& each) { return each.clients > 0; }));
}

void add_route_figures(json_text& out, const snapshot& from) {
  if (from.cluster.routes.empty()) return;
  out.begin_array("routes");
  for (const cluster_view::route& each : from.cluster.routes) {
    const protocol::plane::connection_row figures = from.route(each.id);
    out.begin_object();
    out.add("rid", each.id);
    out.add_unless_empty("name", each.peer_name);
    add_traffic(out, "sent", figures.out_msgs, figures.out_bytes);
    add_traffic(out, "received", figures.in_msgs, figures.in_bytes);
    out.add("pending", figures.pending_bytes);
    out.end_object();
  }
  out.end_array();
}

bool shows_jetstream(const snapshot& from, audience to) {
  const protocol::plane::engine_settings& engine = from.server.engine;
  return engine.is_on() &&
         (to != audience::servers_with_and_without_storage || engine.peer_name.empty());
}

/// Whether all known servers are connected, and the storage engine still expects one more. Either
/// discovery has found only two servers, or `routes` names one server twice. Two servers are not
/// enough in the second case, because they might be half of a cluster.
bool expects_one_too_many(const snapshot& from) {
  const cluster_view& cluster = from.cluster;
  if (!from.server.engine.is_on() || !cluster.is_complete) return false;
  const std::size_t servers = cluster.routes.size() + 1;
  if (servers > 2) return cluster.urls.size() == servers + 1;
  return servers == 2 && !from.discovery.empty() && cluster.urls.size() <= servers &&
         cluster.routes.front().gateway_url.empty();
}

}  // namespace

bool are_all_expected_nodes(const snapshot& from, std::size_t nodes) {
  const cluster_view& cluster = from.cluster;
  // A complete cluster may have several names for one server.
  std::size_t expected = cluster.urls.size();
  if (cluster.is_complete) expected = std::min(expected, cluster.routes.size() + 1);
  for (const auto& [name, urls] : cluster.gateways.settings.remotes)
    if (name != cluster.name) expected += urls.size();
  return nodes >= std::max<std::size_t>(expected, 2);
}

void add_server(json_text& out, const snapshot& from, std::uint64_t number, audience to) {
  out.add_json("server", server_message(from, number, to));
}

std::string server_message(const snapshot& from, std::uint64_t number, audience to) {
  const settings& own = from.server;
  return protocol::server_object({.name = own.peer_name(),
                                  .host = own.host,
                                  .id = own.server_id,
                                  .cluster = from.cluster.name,
                                  .domain = own.engine.domain,
                                  .version = own.version,
                                  .tags = own.server_tags,
                                  .metadata = own.server_metadata,
                                  .has_jetstream = shows_jetstream(from, to)},
                                 go_time(from.now_ns), number);
}

std::string envelope(const snapshot& from, std::uint64_t number, std::string_view data,
                     const std::optional<request_error>& error) {
  json_text out(0);
  out.begin_object();
  add_server(out, from, number, audience::requester);
  if (!data.empty()) out.add_json("data", data);
  if (error) {
    out.begin_object("error");
    out.add("code", error->code);
    out.add("description", error->description);
    out.end_object();
  }
  out.end_object();
  return std::move(out).take();
}

std::string statsz_message(const snapshot& from, std::uint64_t number, std::size_t servers,
                           audience to, const engine_query& varz) {
  json_text out(0);
  out.begin_object();
  add_server(out, from, number, to);
  const bool is_broker = !from.server.engine.peer_name.empty();
  if (to != audience::requester && from.server.peer_name().ends_with(protocol::broker_name_suffix))
    out.add(protocol::role_key, is_broker ? protocol::broker_role : protocol::server_role);
  if (to != audience::requester && expects_one_too_many(from))
    out.add(protocol::one_too_many_key, true);
  out.begin_object("statsz");
  out.add("start", go_time(from.start_ns()));
  out.add("mem", memory_with_engine(from, varz));
  out.add("cores", machine_cores);
  out.add("cpu", from.cpu_percent);
  out.add("connections", from.clients());
  out.add("total_connections", from.counter("broker.connections"));
  out.add("active_accounts", active_accounts(from));
  out.add("subscriptions", from.subscriptions());
  add_traffic(out, "sent", from.counter("broker.out_msgs"), from.counter("broker.out_bytes"));
  add_traffic(out, "received", from.counter("broker.in_msgs"), from.counter("broker.in_bytes"));
  add_traffic(out, "sent_to_clients", from.counter_of_clients("out_msgs"),
              from.counter_of_clients("out_bytes"));
  add_traffic(out, "received_from_clients", from.counter_of_clients("in_msgs"),
              from.counter_of_clients("in_bytes"));
  out.add("slow_consumers", from.slow_consumers());
  add_slow_consumer_stats(out, from, true);
  out.add_unless_zero("stale_connections", from.counter("broker.stale_connections"));
  add_stale_connection_stats(out, from, true);
  out.add_unless_zero("stalled_clients", from.counter("broker.publishers_throttled"));
  add_route_figures(out, from);
  add_gateway_statistics(out, from);
  out.add("active_servers", servers);
  if (from.server.engine.is_on() && (to == audience::requester || !is_broker))
    add_engine_statistics(out, varz);
  out.add("gomaxprocs", from.server.workers);
  out.end_object();
  out.end_object();
  return std::move(out).take();
}

}  // namespace wirebird::control
