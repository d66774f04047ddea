#include "tests/config/samples.hh"

#include "control/config/file/file_reader.hh"
#include "control/config/resolve.hh"
#include "control/config/rows/option.hh"

#include <gtest/gtest.h>

namespace wirebird::config {

namespace {

// An operator and one of its accounts. Their private keys no longer exist.
const std::string operator_key = "OBXTONNUP3XTTGAOJ2WBKJ2MZ42GAA2Q3AFFZ75X4KWKI6FV2IWZUAVH";
const std::string account_key = "ABQDTDNCKOAH3KACOE5NFLU73T7OHZ4QDYNSIQ6TTR7DQ2OSWA5GB2GF";
const std::string operator_token =
    "eyJ0eXAiOiJKV1QiLCJhbGciOiJlZDI1NTE5LW5rZXkifQ.eyJpc3MiOiJPQlhUT05OVVAzWFRUR0FPSjJXQktKMk1aN"
    "DJHQUEyUTNBRkZaNzVYNEtXS0k2RlYySVdaVUFWSCIsInN1YiI6Ik9CWFRPTk5VUDNYVFRHQU9KMldCS0oyTVo0MkdBQ"
    "TJRM0FGRlo3NVg0S1dLSTZGVjJJV1pVQVZIIiwibmF0cyI6eyJ0eXBlIjoib3BlcmF0b3IiLCJ2ZXJzaW9uIjoyfX0.-"
    "iFqzwTU6DYzwGft2_pjyZ_8WpTAo4Qk1oo0y5W5g3tm9K-qwN9iRY5jCq61e82TX3_r2CnLI7zoqFheJxSsCg";
const std::string account_token =
    "eyJ0eXAiOiJKV1QiLCJhbGciOiJlZDI1NTE5LW5rZXkifQ.eyJpc3MiOiJPQlhUT05OVVAzWFRUR0FPSjJXQktKMk1aN"
    "DJHQUEyUTNBRkZaNzVYNEtXS0k2RlYySVdaVUFWSCIsInN1YiI6IkFCUURURE5DS09BSDNLQUNPRTVORkxVNzNUN09IW"
    "jRRRFlOU0lRNlRUUjdEUTJPU1dBNUdCMkdGIiwibmF0cyI6eyJ0eXBlIjoiYWNjb3VudCIsInZlcnNpb24iOjJ9fQ.dO"
    "s-af2k8FAuODJ635WY_2H6srB6FnuOEyaVjFAYOqtBkvKe4qIcRMb_SFd8bOBP2yW_4ESsKcdmWVtGwK93AQ";
/// Follows the value of an option that is valid only in operator mode.
const std::string in_operator_mode = "\ntrusted: " + operator_key + "\nresolver: MEMORY";

const std::map<std::string_view, std::string> samples{
    {"operator", operator_token + "\nresolver: MEMORY"},
    {"trusted", operator_key + "\nresolver: MEMORY"},
    {"resolver",
     "{type: full, dir: tokens}\ntrusted: " + operator_key + "\nsystem_account: " + account_key},
    {"resolver_preload", "{" + account_key + ": " + account_token + "}" + in_operator_mode},
    {"resolver_tls", "{insecure: true}" + in_operator_mode},
    {"resolver_pinned_accounts", account_key + in_operator_mode},
    {"host", "127.0.0.1"},
    {"port", "5000"},
    {"server_name", "other"},
    {"allow_networks", "[10.0.0.0/8]"},
    {"cluster.allow_networks", "[10.0.0.0/8]"},
    {"gateway.allow_networks", "[10.0.0.0/8]"},
    {"leafnodes.allow_networks", "[10.0.0.0/8]"},
    {"websocket.allow_networks", "[10.0.0.0/8]"},
    {"proxy_protocol", "true"},
    {"monitor_proxy_protocol", "true"},
    {"proxy_protocol_trusted", "[10.0.0.0/8]"},
    {"client_advertise", "\"a:1\""},
    {"http", "\"127.0.0.1:5001\""},
    {"https", "\"127.0.0.1:5001\", tls {cert_file: a, key_file: b}"},
    {"tls", "{cert_file: a, key_file: b, verify_and_map: true, first: auto, timeout: 0.5}"},
    {"allow_non_tls", "true"},
    {"unix_socket.path", "\"/run/nats.sock\""},
    {"unix_socket.mode", "0600"},
    {"unix_socket.group", "4711"},
    {"unix_socket.user", "local"},
    {"unix_socket.shared_memory", "false"},
    {"unix_socket.ring_size", "1MB"},
    {"ocsp", R"({mode: must, urls: ["http://a", "https://b"]})"},
    {"ocsp_cache", "{local_store: a, preserve_revoked: true, save_interval: 1.5}"},
    {"http_base_path", "\"/base\""},
    {"server_tags", "[a]"},
    {"user", "other"},
    {"pid_file", "a.pid"},
    {"ports_file_dir", "folder"},
    {"lame_duck_duration", "\"60s\""},
    {"lame_duck_grace_period", "\"5s\""},
    {"ignore_unsupported", "true"},
    {"authorization",
     "{users: [{user: a, password: b, permissions: {publish: {allow: [\"x.>\"], deny: y}, "
     "subscribe: \"z q\", allow_responses: {max: 5, expires: \"1m\"}}}, {user: \"b \\\"\\x07\", "
     "rate_limit: {msgs_per_sec: 5}, slow_consumer: disconnect, "
     "password: c, max_connections: 2, proxy_required: true, connection_types: [MQTT, STANDARD]}, "
     "{nkey: UDXU4RCSJNZOIQHZNWXHXORDPRTGNJAHAHFRGZNEEJCPQTT2M7NLCNF4}], timeout: 1.5}"},
    {"accounts",
     "{SYS: {users: [{user: s, password: s}]}, \"a b\": {users: [{user: b, password: b}], "
     "default_max_connections: 3, "
     "default_permissions: {publish: x}, mappings: {a: b}, limits: {max_conn: 0, max_pay: 1k}, "
     "rate_limit: {bytes_per_sec: 5}, slow_consumer: drop_oldest, "
     "msg_trace: {dest: t, sampling: 5}, imports: [{stream: {account: S, subject: \"e.*.*\"}, "
     "to: \"$2.$1\", allow_trace: true}, {service: {account: S, subject: \"q.*.*\"}, share: true, "
     "to: \"$2.$1\"}, {service: {account: S, subject: l}, to: \"m.>\"}]}, S: {exports: [{stream: "
     "\"e.>\", accounts: [\"a b\"]}, {service: \"q.>\", response: chunked, threshold: \"1s\"}, "
     "{service: l, latency: {sampling: headers, subject: r}, allow_trace: true}]}}, "
     "system_account: SYS"},
    {"mappings",
     "{a: b, \"c.*\": [{dest: \"d.$1\", weight: 5%}, {dest: e, weight: 9, cluster: f}]}"},
    {"rate_limit", "{msgs_per_sec: 5, bytes_per_sec: 1MB}"},
    {"slow_consumer",
     "{policy: keep_last, max_pending: 1MB, interval: 100ms, subjects: [\"px.>\", b], "
     "max_unsent: 8KB, report_loss: true}"},
    {"system_account", "other"},
    {"server_metadata", "{a: b}"},
    {"reported_version", "\"2.9.10\""},
    {"monitor_cors_origins", "[\"https://a.example\"]"},
    {"jetstream",
     "{store_dir: a, domain: b, max_mem: \"1G\", ek: c, limits: {max_ack_pending: 5}}, "
     "accounts {A: {users: [{user: a, password: a}], jetstream: {mem: 1MB, max_bytes: true}}}"},
    {"jetstream_engine", "program"},
    {"feature_flags", "{js_ack_fc_v2: true}, jetstream: true"},
    {"default_js_domain", "{A: hub}"},
    {"mqtt",
     "{port: 1883, ack_wait: \"5s\", authorization {user: a, password: b}}, jetstream: true"},
    {"no_system_account", "true"},
    {"no_auth_user", "a"},
    {"allow_users_without_password", "true"},
    {"allow_unencrypted_callout_responses", "true"},
    {"default_sentinel", "secret"},
    {"max_connections", "5"},
    {"max_control_line", "5000"},
    {"max_payload", "5000"},
    {"max_pending", "5000"},
    {"max_subscriptions", "5"},
    {"max_sub_tokens", "5"},
    {"ping_interval", "\"5s\""},
    {"ping_max", "5"},
    {"write_deadline", "\"5s\""},
    {"write_timeout", "close"},
    {"cluster.write_timeout", "close"},
    {"gateway.write_timeout", "close"},
    {"leafnodes.write_timeout", "close"},
    {"leafnodes.dial_timeout", "5"},
    {"no_fast_producer_stall", "true"},
    {"local_queue_groups", "[jobs, mail]"},
    {"max_closed_clients", "5"},
    {"trace_headers", "true"},
    {"proxies", "{trusted: [{key: " + account_key + "}]}"},
    {"no_header_support", "true"},
    {"debug", "true"},
    {"trace", "true"},
    {"trace_verbose", "true"},
    {"logtime", "false"},
    {"logtime_utc", "true"},
    {"log_format", "json"},
    {"log_file", "a.log"},
    {"log_size_limit", "5000"},
    {"logfile_max_num", "5"},
    {"syslog", "true"},
    {"remote_syslog", "\"udp://localhost:5000\""},
    {"max_traced_msg_len", "5"},
    {"control", "external"},
    {"control_link", "link"},
    {"control_socket", "socket"},
    {"control_listen", "\"127.0.0.1:5001\""},
    {"monitor_authorization", "{user: ann, password: secret, token: secret}"},
    {"monitor_allow", "[10.0.0.0/8]"},
    {"capture_dir", "folder"},
    {"connect_error_reports", "5"},
    {"reconnect_error_reports", "5"},
    {"dataplane.nic", "\"tap:a\""},
    {"dataplane.ip", "\"10.0.0.1/24\""},
    {"dataplane.no_huge", "true"},
    {"dataplane.no_io_uring", "true"},
    {"dataplane.memory_limit", "1GB"},
    {"dataplane.prefault", "64MB"},
    {"dataplane.gateway", "10.0.0.2"},
    {"dataplane.virtual_ip", "[10.0.0.9, \"fd00::9\"]"},
    {"dataplane.trust_rx_checksum", "true"},
    {"dataplane.workers", "2"},
    {"dataplane.cores", "\"1,2\""},
    {"dataplane.idle", "spin"},
    {"dataplane.client_dscp", "10"},
    {"dataplane.route_dscp", "46"},
    {"websocket.host", "127.0.0.1"},
    {"websocket.port", "8080"},
    {"websocket.advertise", "\"a:1\""},
    {"websocket.tls", "{cert_file: a, key_file: b}"},
    {"websocket.no_tls", "true"},
    {"websocket.proxy_protocol", "true"},
    {"websocket.same_origin", "true"},
    {"websocket.allowed_origins", "[\"https://a\"]"},
    {"websocket.compression", "true"},
    {"websocket.handshake_timeout", "5"},
    {"websocket.ping_interval", "\"5s\""},
    {"websocket.authorization", "{user: a, password: b, timeout: 5}"},
    {"websocket.no_auth_user", "a"},
    {"websocket.user_cookie", "a"},
    {"websocket.pass_cookie", "a"},
    {"websocket.token_cookie", "a"},
    {"websocket.jwt_cookie", "a"},
    {"websocket.headers", "{X-Frame-Options: DENY}"},
    {"cluster.name", "c1"},
    {"cluster.routes", "[\"nats://a:1\", \"b:2\"]"},
    {"cluster.no_advertise", "true"},
    {"cluster.cluster_advertise", "\"a:1\""},
    {"cluster.connect_retries", "5"},
    {"cluster.host", "127.0.0.1"},
    {"cluster.port", "6222"},
    {"cluster.authorization", "{user: a, password: b, timeout: 5}"},
    {"cluster.permissions", "{import: a, export: {allow: [\"b.>\"], deny: b.c}}"},
    {"cluster.tls", "{certs: [{cert_file: a, key_file: b}, {cert_file: c, key_file: d}]}"},
    {"cluster.connect_backoff", "true"},
    {"cluster.user_timeout", "\"5s\""},
    {"cluster.connections_per_peer", "4"},
    {"cluster.ping_interval", "5"},
    {"cluster.ping_max", "5"},
    {"cluster.write_deadline", "5"},
    {"cluster.compression", "true"},
    {"gateway.write_deadline", "5"},
    {"gateway.back_pressure", "false"},
    {"leafnodes.back_pressure", "false"},
    {"max_publisher_wait", "5"},
    {"leafnodes.write_deadline", "5"},
    {"leafnodes.compression", "{mode: auto, rtt: [\"0s\", \"5ms\"]}"},
    {"leafnodes.host", "127.0.0.1"},
    {"leafnodes.port", "7422"},
    {"leafnodes.advertise", "\"a:1\""},
    {"leafnodes.no_advertise", "true"},
    {"leafnodes.authorization", "{user: a, password: b, timeout: 5}"},
    {"leafnodes.allow_no_auth_user", "true"},
    {"leafnodes.allow_mqtt_subjects", "true"},
    {"leafnodes.tls", "{cert_file: a, key_file: b}"},
    {"leafnodes.min_version", "\"2.10.0\""},
    {"leafnodes.isolate_leafnode_interest", "true"},
    {"leafnodes.remotes", "[{url: \"ws://a:1/b\", deny_imports: c, hub: true, tls {ca_file: c}}]"},
    {"leafnodes.reconnect", "5"},
    {"gateway.name", "east"},
    {"gateway.host", "127.0.0.1"},
    {"gateway.port", "7222"},
    {"gateway.advertise", "\"a:1\""},
    {"gateway.authorization", "{user: a, password: b, timeout: 5}"},
    {"gateway.tls", "{cert_file: a, key_file: b}"},
    {"gateway.gateways", "[{name: west, url: \"nats://a:1\", tls {ca_file: c}}]"},
    {"gateway.reject_unknown_cluster", "true"},
    {"gateway.connect_retries", "5"},
    {"gateway.connect_backoff", "true"},
    {"discovery.dns", "[\"a:1\", _nats._tcp.b]"},
    {"discovery.dns_server", "\"127.0.0.1:53\""},
    {"discovery.etcd", "[\"http://a:2379\"]"},
    {"discovery.etcd_user", "a"},
    {"discovery.etcd_password_file", "file"},
    {"discovery.consul", "[\"http://a:8500\"]"},
    {"discovery.consul_token_file", "file"},
    {"discovery.etcd_ca_file", "file"},
    {"discovery.etcd_cert_file", "file"},
    {"discovery.etcd_key_file", "file"},
    {"discovery.consul_ca_file", "file"},
    {"discovery.consul_cert_file", "file"},
    {"discovery.consul_key_file", "file"},
    {"discovery.advertise", "a"},
    {"discovery.service", "other"},
    {"discovery.ttl", "\"5s\""},
    {"services.catalogue", "true"},
    {"services.gateway", "\"127.0.0.1:8080\""},
    {"services.proxy_protocol", "true"},
    {"services.user", "a"},
    {"services.password_file", "file"},
    {"services.token_file", "file"},
    {"services.timeout", "\"1s\""},
    {"services.max_body", "100"},
    {"services.max_connections", "10"},
    {"services.max_requests", "10"},
    {"services.max_memory", "8MB"},
    {"services.proxy_allow", "[\"10.0.0.0/8\"]"},
    {"services.cors_origins", "[\"https://a.example\"]"},
    {"services.prefix", "\"acme.srv\""},
    {"services.header_names", "canonical"},
    {"services.utf8_headers", "true"},
    {"services.route_prereleases", "true"},
    {"services.keep_cookie_paths", "true"},
    {"services.keep_redirect_urls", "true"},
    {"services.no_via", "true"},
};

}  // namespace

options options_of(const std::string& file) {
  const sources from{[&file](const std::string&) { return file; },
                     [](const std::string&) -> std::optional<std::string> { return "\"secret\""; }};
  const read_result read = read_configuration("f", from);
  EXPECT_EQ(read.error, "") << file;
  const resolved made = resolve(read.content);
  for (const std::string& error : made.errors)
    ADD_FAILURE() << error << " in:\n" << file.substr(0, 200);
  return made.run;
}

std::vector<sample> all_samples() {
  std::vector<sample> made;
  for (const option_table& table : all_options())
    for (const option& row : table.rows) {
      if (row.type.current == nullptr) continue;
      const std::string block(table.block);
      const std::string name = (block.empty() ? "" : block + ".") + std::string(row.name());
      const auto content = samples.find(name);
      if (content == samples.end()) {
        ADD_FAILURE() << name << " needs a sample";
        continue;
      }
      const std::string line = std::string(row.name()) + ": " + content->second + "\n";
      made.push_back({name, block.empty() ? line : block + " {\n" + line + "}\n"});
    }
  return made;
}

}  // namespace wirebird::config
