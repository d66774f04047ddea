#include "control/daemon/monitor/text/connection_text.hh"

#include "control/common/go_text.hh"
#include "control/daemon/monitor/text/token_text.hh"
#include "protocol/slow_consumer_policy.hh"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include <arpa/inet.h>

namespace wirebird::control {

namespace {

/// TCP figures, which nats-server does not show.
void add_path(json_text& out, const protocol::plane::connection_row& one) {
  const protocol::plane::path_record& path = one.path;
  constexpr std::uint64_t ns_per_us = 1000;
  out.begin_object("tcp");
  out.add("rtt_us", path.round_trip_ns / ns_per_us);
  out.add("rttvar_us", path.variation_ns / ns_per_us);
  out.add("rto_us", path.timeout_ns / ns_per_us);
  out.add("cwnd_bytes", path.congestion_window);
  out.add("peer_window_bytes", path.peer_window);
  out.add("in_flight_bytes", path.in_flight);
  out.add("retransmits", path.retransmitted);
  out.add("mss", path.segment_bytes);
  out.add("ssthresh_bytes", path.threshold);
  out.add("false_alarms", path.false_alarms);
  out.add("reordered", path.reordered);
  out.add("window_closed_us", path.window_closed_ns / ns_per_us);
  out.add("behind_gap", one.behind_gap);
  out.end_object();
}

bool has_rate_limit(const protocol::plane::flow_record& flow) {
  return flow.msgs_per_sec != 0 || flow.bytes_per_sec != 0;
}

/// Drops stay visible after a reload has removed the policy.
bool has_policy(const protocol::plane::connection_row& one) {
  return one.flow.policy != 0 || one.flow.dropped_msgs != 0 || one.conflated_msgs != 0;
}

void add_flow(json_text& out, const protocol::plane::connection_row& one) {
  const protocol::plane::flow_record& flow = one.flow;
  constexpr std::uint64_t ns_per_ms = 1'000'000;
  if (has_rate_limit(flow)) {
    out.begin_object("rate_limit");
    out.add_unless_zero("msgs_per_sec", flow.msgs_per_sec);
    out.add_unless_zero("bytes_per_sec", flow.bytes_per_sec);
    out.end_object();
    out.add("throttled", flow.is_throttled != 0);
    out.add("throttled_ms", flow.throttled_ns / ns_per_ms);
  }
  if (!has_policy(one)) return;
  out.add("slow_consumer_policy",
          policy_name(static_cast<protocol::slow_consumer_policy>(flow.policy)));
  out.add("dropped_msgs", flow.dropped_msgs);
  out.add("dropped_bytes", flow.dropped_bytes);
  out.add("replaced_msgs", one.replaced_msgs);
  out.add("conflated_msgs", one.conflated_msgs);
  out.add("unreported_msgs", one.unreported_msgs);
}

/// What nats-server does not show.
void add_own_fields(json_text& out, const protocol::plane::connection_row& one) {
  const bool has_path = one.stop_ns == 0 && one.path.segment_bytes != 0;
  if (!has_path && !has_rate_limit(one.flow) && !has_policy(one)) return;
  out.begin_object("wirebird");
  if (has_path) add_path(out, one);
  add_flow(out, one);
  out.end_object();
}

std::string digest_text(const std::array<std::uint8_t, 32>& digest) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const std::uint8_t each : digest) text += {digits[each / 16U], digits[each % 16U]};
  return text;
}

void add_tls(json_text& out, const protocol::plane::tls_record& tls, std::string_view subject,
             bool with_auth) {
  out.add_unless_empty("tls_version", tls.version.view());
  out.add_unless_empty("tls_cipher_suite", tls.suite.view());
  if (with_auth && tls.has_certificate != 0) {
    out.begin_array("tls_peer_certs");
    out.begin_object();
    out.add_unless_empty("subject", subject);
    out.add("spki_sha256", digest_text(tls.key_digest));
    out.add("cert_sha256", digest_text(tls.digest));
    out.end_object();
    out.end_array();
  }
  if (tls.came_first != 0) out.add("tls_first", true);
}

}  // namespace

std::string address_text(const std::array<std::uint8_t, 16>& octets) {
  constexpr std::array<std::uint8_t, 12> v4_prefix{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  const bool is_v4 = std::equal(v4_prefix.begin(), v4_prefix.end(), octets.begin());
  std::array<char, INET6_ADDRSTRLEN> text{};
  const void* const from = is_v4 ? octets.data() + v4_prefix.size() : octets.data();
  inet_ntop(is_v4 ? AF_INET : AF_INET6, from, text.data(), text.size());
  return text.data();
}

void add_trusted_proxy(json_text& out, const protocol::plane::connection_row& one) {
  if (one.proxy_key.view().empty()) return;
  out.begin_object("proxy");
  out.add("key", one.proxy_key.view());
  out.end_object();
}

void add_connection(json_text& out, const snapshot& from,
                    const protocol::plane::connection_row& one, bool with_auth,
                    subscription_detail detail) {
  const bool is_closed = one.stop_ns != 0;
  const std::int64_t until_ns = is_closed ? one.stop_ns : from.monotonic_now_ns;
  out.begin_object();
  out.add("cid", one.cid);
  out.add("kind", "Client");
  out.add("type", client_type(one));
  out.add("ip", address_text(one.address));
  out.add("port", one.port);
  if (one.process.is_local != 0) {
    out.add("transport", one.process.uses_shared_memory != 0 ? "shm" : "unix");
    out.add("pid", one.process.pid);
  }
  out.add("start", go_time(from.wall_ns(one.start_ns)));
  out.add("last_activity", go_time(from.wall_ns(one.last_activity_ns)));
  if (is_closed) {
    out.add("stop", go_time(from.wall_ns(one.stop_ns)));
    out.add("reason", one.reason.view());
  }
  out.add("rtt", round_trip(one.rtt_ns));
  out.add("uptime", uptime(until_ns - one.start_ns));
  out.add("idle", uptime(until_ns - one.last_activity_ns));
  out.add("pending_bytes", one.pending_bytes);
  out.add("in_msgs", one.in_msgs);
  out.add("out_msgs", one.out_msgs);
  out.add("in_bytes", one.in_bytes);
  out.add("out_bytes", one.out_bytes);
  out.add("subscriptions", one.subscriptions);
  const connection_names names = from.names_of(one);
  out.add_unless_empty(is_mqtt(one) ? "mqtt_client" : "name", names.name);
  out.add_unless_empty("lang", names.lang);
  out.add_unless_empty("version", names.version);
  add_tls(out, one.tls, names.certificate_subject, with_auth);
  if (with_auth) {
    out.add_unless_empty("authorized_user", names.user);
    if (from.account_of(one) != global_account) out.add("account", from.account_of(one));
  }
  if (!is_closed) add_subscriptions(out, from, one.cid, detail);
  if (with_auth)
    add_user_token(out, from.user_token_of(one.cid),
                   from.accounts->name_tag_of(from.account_of(one)));
  add_trusted_proxy(out, one);
  add_own_fields(out, one);
  out.end_object();
}

}  // namespace wirebird::control
