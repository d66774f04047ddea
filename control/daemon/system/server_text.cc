#include "control/daemon/system/server_text.hh"

#include "control/common/go_text.hh"
#include "control/daemon/monitor/engine.hh"
#include "control/daemon/monitor/gatewayz.hh"
#include "control/daemon/monitor/text/account_text.hh"
#include "control/daemon/monitor/text/server_fields.hh"
#include "protocol/engine_events.hh"
#include "protocol/json_access.hh"
#include "protocol/server_description.hh"
#include "protocol/statsz_role.hh"

#include <algorithm>
#include <string_view>
#include <thread>
#include <utility>

#include <boost/json/serialize.hpp>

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

/// returns: the flags that this release of the engine will report. With fewer flags, the other
/// engines would move Raft traffic to the system account until the engine's first event.
int expected_engine_flags(std::string_view version) {
  constexpr int jetstream = 1;
  constexpr int binary_snapshots = 2;
  constexpr int traffic_in_accounts = 4;
  if (version.starts_with("2.9.")) return jetstream;
  if (version.starts_with("2.10.")) return jetstream | binary_snapshots;
  return jetstream | binary_snapshots | traffic_in_accounts;
}

/// returns: the object `server` of the engine, with the identity of this server. Its flags and tags
/// stay, because other engines choose features and placements by them.
std::string merged_server(const snapshot& from, std::uint64_t number,
                          const boost::json::value& engine) {
  boost::json::value own = json_or_null(server_message(from, number));
  boost::json::array tags;
  for (const boost::json::value& each : list_at(engine.is_object() ? engine : own, "/tags"))
    if (const std::string tag = text_at(each);
        tag != protocol::engine_tag && tag != protocol::token_engine_tag)
      tags.push_back(each);
  // The brokers of other nodes look for the tags at the beginning.
  boost::json::object merged;
  merged.emplace("tags", std::move(tags));
  if (const boost::json::value& flags = json_at(engine, "/flags"); flags.is_number())
    merged.emplace("flags", flags);
  else
    merged.emplace("flags", expected_engine_flags(from.server.engine.version));
  if (const boost::json::value& flags = json_at(engine, "/feature_flags"); flags.is_object())
    merged.emplace("feature_flags", flags);
  for (const boost::json::value* const source : {&std::as_const(own), &engine})
    if (source->is_object())
      for (const auto& [key, content] : source->get_object()) merged.emplace(key, content);
  return boost::json::serialize(merged);
}

void add_statsz(json_text& out, const snapshot& from, std::size_t servers,
                const engine_query& varz) {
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
  if (from.server.engine.is_on()) add_engine_statistics(out, varz);
  out.add("gomaxprocs", from.server.workers);
  out.end_object();
}

}  // namespace

void add_server(json_text& out, const snapshot& from, std::uint64_t number) {
  out.add_json("server", server_message(from, number));
}

std::string server_message(const snapshot& from, std::uint64_t number) {
  const settings& own = from.server;
  std::string object = protocol::server_object({.name = own.server_name,
                                                .host = own.host,
                                                .id = own.server_id,
                                                .cluster = from.cluster.name,
                                                .domain = own.engine.domain,
                                                .version = own.version,
                                                .tags = own.server_tags,
                                                .metadata = own.server_metadata,
                                                .has_jetstream = own.engine.is_on()},
                                               go_time(from.now_ns), number);
  if (!from.engine_feature_flags.empty())
    object.insert(object.rfind('}'), R"(,"feature_flags":)" + from.engine_feature_flags);
  return object;
}

std::string envelope(const snapshot& from, std::uint64_t number, std::string_view data,
                     const std::optional<request_error>& error) {
  json_text out(0);
  out.begin_object();
  add_server(out, from, number);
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
  add_server(out, from, number);
  if (to == audience::servers && from.server.server_name.ends_with(protocol::broker_name_suffix))
    out.add(protocol::role_key, protocol::server_role);
  add_statsz(out, from, servers, varz);
  out.end_object();
  return std::move(out).take();
}

std::string node_event(const snapshot& from, std::uint64_t number, std::size_t servers,
                       const engine_reports& engine) {
  using enum engine_reports::engine_state;
  const auto state = engine.state(from.server.engine, engine_reports::clock::now());
  if (state == unreported) return {};
  // The engine's statistics have the same members `mem` and `jetstream` as its VARZ.
  engine_query varz{};
  if (state == reported) varz.response = R"({"data":)" + engine.statistics() + "}";
  json_text out(0);
  out.begin_object();
  out.add_json("server", merged_server(from, number, json_or_null(engine.server())));
  out.add(protocol::role_key, protocol::node_role);
  if (expects_one_too_many(from)) out.add(protocol::one_too_many_key, true);
  add_statsz(out, from, servers, varz);
  out.end_object();
  return std::move(out).take();
}

std::string engine_alias(const snapshot& from) {
  return from.server.server_id + std::string(protocol::engine_id_suffix);
}

std::string engine_end_event(const snapshot& from) {
  const settings& own = from.server;
  return protocol::server_object({.name = own.server_name,
                                  .host = own.host,
                                  .id = engine_alias(from),
                                  .cluster = from.cluster.name,
                                  .domain = own.engine.domain,
                                  .version = own.version,
                                  .tags = {std::string(protocol::engine_tag)},
                                  .metadata = {},
                                  .has_jetstream = true},
                                 go_time(from.now_ns));
}

}  // namespace wirebird::control
