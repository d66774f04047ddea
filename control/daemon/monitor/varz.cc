#include "control/common/go_text.hh"
#include "control/common/json_text.hh"
#include "control/daemon/monitor/engine.hh"
#include "control/daemon/monitor/gatewayz.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/leafz.hh"
#include "control/daemon/monitor/text/certificate_expiry.hh"
#include "control/daemon/monitor/text/link_text.hh"
#include "control/daemon/monitor/text/server_fields.hh"
#include "control/daemon/monitor/text/times_text.hh"
#include "control/daemon/monitor/text/token_text.hh"
#include "protocol/mqtt/jetstream.hh"
#include "protocol/server_description.hh"

#include <algorithm>
#include <string>
#include <thread>
#include <vector>

namespace wirebird::control {

namespace {

/// The default of nats-server; there is no option for it yet.
/// Counted at the start, because the sandbox allows no file later.
const unsigned cores = std::thread::hardware_concurrency();

/// Adds nothing if the list is empty.
void add_list(json_text& out, const char* name, const std::vector<std::string>& texts) {
  if (texts.empty()) return;
  out.begin_array(name);
  for (const std::string& each : texts) out.element(each);
  out.end_array();
}

void add_identity(json_text& out, const settings& server, const cluster_view& cluster) {
  out.add("server_id", server.server_id);
  out.add("server_name", server.server_name);
  out.add("version", server.version);
  out.add("proto", server.proto);
  out.add_unless_empty("git_commit", server.git_commit);
  out.add("go", server.go);
  out.add("host", server.host);
  out.add("port", server.port);
  if (server.auth_required) out.add("auth_required", true);
  if (server.tls.is_required) out.add("tls_required", true);
  if (server.tls.verifies) out.add("tls_verify", true);
  add_list(out, "connect_urls", cluster.client_urls);
  add_list(out, "ws_connect_urls", cluster.websocket_urls);
}

void add_limits(json_text& out, const settings& server) {
  out.add("max_connections", server.max_connections);
  out.add_unless_zero("max_subscriptions", server.max_subscriptions);
  out.add("ping_interval", server.ping_interval.count());
  out.add("ping_max", server.ping_max);
  out.add("http_host", server.http_host);
  out.add("http_port", server.http_port);
  out.add("http_base_path", server.http_base_path);
  out.add("https_port", server.tls.https_port);
  out.add("auth_timeout", seconds_of(server.auth_timeout));
  out.add("max_control_line", server.max_control_line);
  out.add("max_payload", server.max_payload);
  out.add("max_pending", server.max_pending);
}

void add_usage(json_text& out, const snapshot& from, const engine_query& engine) {
  out.add("start", go_time(from.start_ns()));
  out.add("now", go_time(from.now_ns));
  out.add("uptime", uptime(from.now_ns - from.start_ns()));
  out.add("mem", memory_with_engine(from, engine));
  out.add("cores", cores);
  out.add("gomaxprocs", from.server.workers);
  out.add("cpu", from.cpu_percent);
  out.add("connections", from.clients());
  out.add("total_connections", from.counter("broker.connections"));
  out.add("routes", from.cluster.routes.size());
  out.add("remotes", from.cluster.routes.size());
  out.add("leafnodes", from.leaf_nodes());
  out.add("in_msgs", from.counter("broker.in_msgs"));
  out.add("out_msgs", from.counter("broker.out_msgs"));
  out.add("in_bytes", from.counter("broker.in_bytes"));
  out.add("out_bytes", from.counter("broker.out_bytes"));
  out.add("in_client_msgs", from.counter_of_clients("in_msgs"));
  out.add("in_client_bytes", from.counter_of_clients("in_bytes"));
  out.add("out_client_msgs", from.counter_of_clients("out_msgs"));
  out.add("out_client_bytes", from.counter_of_clients("out_bytes"));
  out.add("slow_consumers", from.slow_consumers());
  out.add("stale_connections", from.counter("broker.stale_connections"));
  out.add("stalled_clients", from.counter("broker.publishers_throttled"));
  out.add("subscriptions", from.subscriptions());
}

void add_load(json_text& out, const snapshot& from) {
  double busiest = 0;
  for (const double each : from.busy) busiest = std::max(busiest, each);
  out.add("busiest_worker", busiest);
  times latency;
  for (const times& each : from.latency) latency += each;
  add_times(out, "latency", latency);
}

void add_cluster(json_text& out, const snapshot& from) {
  out.add_unless_empty("name", from.cluster.name);
  if (from.cluster.is_on) {
    out.add("addr", from.cluster.host);
    out.add("cluster_port", from.cluster.port);
    out.add("auth_timeout", seconds_of(from.server.cluster_auth_timeout));
    add_list(out, "urls", from.cluster.urls);
    out.add("tls_timeout", seconds_of(from.server.tls.route_timeout));
    if (from.server.tls.is_on_routes) {
      out.add("tls_required", true);
      out.add("tls_verify", true);
    }
    out.add("pool_size", -1);  // one connection to each peer
  }
}

void add_mqtt(json_text& out, const settings& server) {
  out.add_unless_empty("host", server.mqtt_host);
  out.add_unless_zero("port", server.mqtt_port);
  for (const auto& [key, json] : protocol::mqtt::split_object(server.mqtt_options))
    out.add_json(key, json);
}

void add_websocket(json_text& out, const protocol::plane::websocket_settings& from) {
  out.add_unless_empty("host", from.host);
  out.add_unless_zero("port", from.port);
  out.add_unless_empty("advertise", from.advertise);
  out.add_unless_empty("no_auth_user", from.no_auth_user);
  out.add_unless_zero("handshake_timeout", from.handshake_timeout.count());
  if (from.auth_timeout.count() != 0) out.add("auth_timeout", seconds_of(from.auth_timeout));
  if (from.no_tls) out.add("no_tls", true);
  if (from.tls_map) out.add("tls_map", true);
  add_list(out, "tls_pinned_certs", from.pins);
  if (from.same_origin) out.add("same_origin", true);
  add_list(out, "allowed_origins", from.allowed_origins);
  if (from.compression) out.add("compression", true);
}

void add_certificate_facts(json_text& out, const protocol::plane::tls_settings& tls,
                           std::string_view use) {
  for (const std::string& each : tls.ocsp_peer_uses)
    if (each == use) out.add("tls_ocsp_peer_verify", true);
  add_certificate_expiry(out, tls, use);
}

void add_write_timeout(json_text& out, const settings& server, std::string_view listener) {
  for (std::size_t i = 0; i + 1 < server.write_timeouts.size(); i += 2)
    if (server.write_timeouts[i] == listener)
      out.add_unless_empty("write_timeout", server.write_timeouts[i + 1]);
}

void add_trusted_proxies(json_text& out, const settings& server) {
  if (server.trusted_proxies.empty()) return;
  out.begin_object("proxies");
  out.begin_array("trusted");
  for (const std::string& each : server.trusted_proxies) {
    out.begin_object();
    out.add("key", each);
    out.end_object();
  }
  out.end_array();
  out.end_object();
}

void add_listeners(json_text& out, const snapshot& from) {
  const auto add = [&](const char* key, auto add_members, const auto& options) {
    out.begin_object(key);
    add_members(out, options);
    add_write_timeout(out, from.server, key);
    add_certificate_facts(out, from.server.tls, key);
    out.end_object();
  };
  add("cluster", add_cluster, from);
  add("gateway", add_gateway_options, from.cluster.gateways.settings);
  add("leaf", add_leaf_options, from.cluster.leaf);
  add("mqtt", add_mqtt, from.server);
  add("websocket", add_websocket, from.server.websocket);
}

page render_varz(const snapshot& from, const engine_query& engine) {
  json_text out;
  out.begin_object();
  add_identity(out, from.server, from.cluster);
  add_limits(out, from.server);
  add_listeners(out, from);
  add_engine_object(out, "jetstream", engine);
  out.add("tls_timeout", seconds_of(from.server.tls.timeout));
  out.add("write_deadline", from.server.write_deadline.count());
  add_write_timeout(out, from.server, "client");
  add_usage(out, from, engine);
  out.begin_object("http_req_stats");
  for (const auto& [path, count] : from.requests) out.add(path, count);
  out.end_object();
  out.add("config_load_time", go_time(from.load_ns()));
  out.add_unless_empty("config_digest", from.server.config_digest);
  protocol::add_labels(out, from.server.server_tags, from.server.server_metadata);
  if (!from.engine_feature_flags.empty()) out.add_json("feature_flags", from.engine_feature_flags);
  add_operators(out, from.server.operator_tokens);
  out.add_unless_empty("system_account", from.server.system_account);
  add_slow_consumer_stats(out, from, false);
  add_stale_connection_stats(out, from, false);
  add_trusted_proxies(out, from.server);
  out.begin_object("disk_io_wait_stats");  // of JetStream's storage
  for (const char* none : {"waiters", "waits", "wait_time", "max_wait_time"}) out.add(none, 0);
  out.end_object();
  add_certificate_facts(out, from.server.tls, "client");
  if (!from.server.tls.ocsp_peer_cache.empty())
    out.add_json("ocsp_peer_cache", from.server.tls.ocsp_peer_cache);
  out.begin_object("wirebird");
  out.add("version", from.server.wirebird);
  out.add("transport", from.server.transport);
  out.add("workers", from.server.workers);
  out.add("idle", from.server.idle);
  out.add("listen_host", from.server.listen_host);
  out.add("listen_port", from.server.listen_port);
  out.add("lame_duck", from.server.lame_duck);
  out.add("last_reload_failed", from.server.has_reload_failed);
  out.add("client_subscriptions", from.client_subscriptions());
  out.add("replaced_msgs", from.counter("broker.policy_replaced_msgs"));
  out.add("conflated_msgs", from.counter("broker.policy_conflated_msgs"));
  add_load(out, from);
  add_engine_state(out, from);
  if (!from.cluster.dialled.empty()) add_link_states(out, "links", from);
  out.end_object();
  out.end_object();
  return {.body = std::move(out).take()};
}

}  // namespace

page_plan plan_varz(const query&) {
  const auto engine = engine_varz_query();
  return {{}, [engine](const snapshot& from) { return render_varz(from, *engine); }, false, engine};
}

}  // namespace wirebird::control
