#include "dataplane/broker/route/gateway_session.hh"

#include "dataplane/broker/limits.hh"
#include "dataplane/broker/route/routes.hh"
#include "dataplane/broker/subjects/reply_targets.hh"
#include "protocol/route/connect.hh"
#include "protocol/route/gateway.hh"
#include "protocol/route/info.hh"
#include "protocol/route/reported_name.hh"
#include "protocol/route/wirebird_peer.hh"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

namespace wirebird::broker {

namespace {

/// Until its round trip is measured, a gateway is the last choice for a queue group.
constexpr std::uint32_t last_rank = std::numeric_limits<std::uint32_t>::max();
/// A longer name is not passed on with requests.
constexpr std::size_t cluster_name_bytes_max = 256;

}  // namespace

bool gateway_session::greet(std::string_view lines, instant now) {
  const options& rules = flow_.rules;
  const std::string offer = protocol::with_wirebird_keys(std::string(lines));
  if (is_outbound()) {
    greeting_ = offer;
    // A peer without INFO is as silent as one that answers no PING.
    const duration interval = std::min(rules.ping_interval, route_greeting_time_max);
    const duration silence = interval * (std::int64_t{std::min(rules.ping_max, 1'000'000U)} + 1);
    flow_.timers.arm(greeting_timer_, now + std::min(silence, route_greeting_time_max));
    return true;
  }
  if (!output().append_copy(as_bytes(offer))) return false;
  flow_.timers.arm(greeting_timer_, now + rules.gateway.login_timeout);
  on_output(now);
  return true;
}

void gateway_session::on_greeting_timeout(instant now) {
  if (has_sent_info_) return;
  if (is_outbound())
    close_for({}, "Stale Connection", now);
  else
    close_for("Authentication Timeout", "Authentication Timeout", now);
}

bool gateway_session::may_begin(char first, instant now) {
  if (is_registered()) return true;
  const std::string_view expected = is_outbound() ? "Ii-" : has_sent_connect_ ? "Ii" : "Cc";
  if (expected.find(first) != std::string_view::npos) return true;
  if (is_outbound())
    close_for({}, "Protocol Violation: no INFO", now);
  else
    close_for("Authorization Violation", "Authentication Failure", now);
  return false;
}

void gateway_session::on_connect(std::string_view json, instant now) {
  last_input_ = now;
  if (is_outbound() || std::exchange(has_sent_connect_, true))
    return close_for({}, "Protocol Violation: a second CONNECT", now);
  // A client's PING must not get another error than the one that names the wrong port.
  if (protocol::route_connect said; protocol::read_connect(json, said) && said.gateway.empty())
    hold(pause_reason::verdict);
  if (!routes_.sink->on_route_connect(name(), json)) close_for({}, "Too Many Events", now);
}

void gateway_session::on_info(std::string_view json, instant now) {
  last_input_ = now;
  protocol::gateway_info info;
  const bool is_read = protocol::read_info(json, info);
  if (!has_sent_info_) terms_.traces = is_read && info.proto >= protocol::tracing_route_proto;
  if (!has_sent_info_ && info.gateway.size() <= cluster_name_bytes_max) cluster_ = info.gateway;
  if (!has_sent_info_) offers_.is_peers = !is_outbound() && info.back_pressure;
  if (!has_sent_info_) output_form_.traced_name = protocol::reported_name(info);
  if (!has_sent_info_) terms_.is_wirebird = protocol::is_wirebird_greeting(json);
  if (!has_sent_info_) output_form_.knows_topology = protocol::knows_topology(json);
  // Every account is in interest-only mode anyway, and there may be thousands.
  const bool is_about_mode = is_read && info.gateway_cmd > protocol::gateway_info::gossip;
  if (!has_sent_info_ || !is_about_mode) tell_info(json, now);
}

void gateway_session::register_peer(const route_peer& peer, instant now) {
  const std::size_t end_of_info = greeting_.rfind('}');
  offers_.is_own =
      flow_.rules.gateway_back_pressure.value_or(true) && end_of_info != std::string::npos;
  if (offers_.is_own) greeting_.insert(end_of_info, R"(,"wirebird_back_pressure":true)");
  write(std::exchange(greeting_, {}));
  static_cast<void>(register_link({.announces = !is_outbound(),
                                   .takes_interest = is_outbound(),
                                   .takes_text = true,
                                   .region = peer.terms}));
  if (is_outbound()) {
    output_form_.reply_prefix = flow_.rules.gateway.reply_prefix;
    with_.recent->note_all();
    set_rank(last_rank);
    lead_to(reply_target(peer.terms));
    if (!cluster_.empty()) lead_to_cluster(cluster_);
  }
  if (offers_.is_own || offers_.is_peers) {
    edge_ = std::make_unique<edge_flow>(*this, offers_);
    pacing_ = edge_.get();
    input_.parser().expect_flow();
  }
  keepalive_.measure_soon(first_route_ping_max, with_.choices, now);
  admit(peer, now);
}

void gateway_session::on_closed(std::string_view reason) {
  if (edge_ != nullptr) edge_->on_closed();
  route_session::on_closed(reason);
}

void gateway_session::on_pong(instant now) {
  route_session::on_pong(now);
  const auto microseconds = std::chrono::ceil<std::chrono::microseconds>(keepalive_.round_trip());
  if (is_outbound() && microseconds.count() > 0)
    set_rank(static_cast<std::uint32_t>(std::min<std::int64_t>(microseconds.count(), last_rank)));
}

void gateway_session::append_interest_line(std::string& lines, std::string_view account,
                                           const announcement& announced) const {
  if (!announced_accounts_.contains(account)) {
    announced_accounts_.emplace(account);
    lines += protocol::interest_only_lines(flow_.rules.gateway.name, account);
  }
  append_route_interest(lines, account, announced);
}

}  // namespace wirebird::broker
