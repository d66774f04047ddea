// The handshake of a route, and how it spells and limits interest.
#include "dataplane/auth/permission.hh"
#include "dataplane/broker/copies/marks.hh"
#include "dataplane/broker/route/route_session.hh"
#include "dataplane/broker/route/routes.hh"
#include "protocol/route/connect.hh"
#include "protocol/route/info.hh"
#include "protocol/route/reported_name.hh"
#include "protocol/route/wirebird_peer.hh"

#include <string>
#include <utility>

namespace wirebird::broker {

namespace {

/// returns: an INFO with what a CONNECT says of its sender; empty for a malformed CONNECT.
std::string info_implied_by(std::string_view connect_json) {
  protocol::route_connect connect;
  if (!protocol::read_connect(connect_json, connect)) return {};
  protocol::route_info info;
  info.server_id = info.server_name = connect.name;
  info.headers = connect.headers;
  info.cluster = connect.cluster;
  info.cluster_dynamic = connect.cluster_dynamic;
  return protocol::to_json(info);
}

/// Whether wirebird-control may accept this CONNECT on a route.
bool is_connect_of_route(std::string_view json) {
  protocol::route_connect connect;
  return protocol::read_connect(json, connect) && connect.lang.empty() && connect.gateway.empty() &&
         connect.account.empty();
}

/// RS+, RS-, RMSG, their forms for leaf nodes, and HMSG.
bool begins_interest_or_message(char first) noexcept {
  return std::string_view("RrLlHh").find(first) != std::string_view::npos;
}

bool may_cross(const auth::permission& rules, std::string_view subject) {
  const auto permits = [&rules](std::string_view one) {
    return auth::may_subscribe(rules, one, {}) != auth::subscribe_verdict::refused;
  };
  const std::string_view carried = carried_subject(subject);
  return permits(subject) && (carried.size() == subject.size() || permits(carried));
}

}  // namespace

bool route_session::may_begin(char first, instant now) {
  if (!implied_info_.empty() && begins_interest_or_message(first)) {
    tell_info(std::exchange(implied_info_, {}), now);
    return false;
  }
  if (!expects_connect() || first == 'C' || first == 'c') return true;
  close_for("Authorization Violation", "Authentication Failure", now);
  return false;
}

void route_session::on_connect(std::string_view json, instant now) {
  last_input_ = now;
  // Each CONNECT may cost a password hash, and one is enough.
  if (std::exchange(has_sent_connect_, true)) {
    close_for({}, "Protocol Violation: a second CONNECT", now);
    return;
  }
  if (dial_ == 0 && !has_sent_info_) implied_info_ = info_implied_by(json);
  // A client would take a PONG in front of its refusal for a successful login.
  if (!has_sent_info_ && !is_connect_of_route(json)) hold(pause_reason::verdict);
  if (!routes_.sink->on_route_connect(name(), json)) close_for({}, "Too Many Events", now);
}

void route_session::on_info(std::string_view json, instant now) {
  last_input_ = now;
  implied_info_ = {};
  send_withheld_greeting(now);
  if (!expected_server_.empty() && !greet_expected_server(json, now)) return;
  if (is_data_) return;
  if (const std::optional<unsigned> number = route_number())
    if (protocol::route_info info; protocol::read_info(json, info) && info.ldm &&
                                   info.server_id == peer_id_ &&
                                   !with_.routes.state_of(*number).is_lame_duck)
      with_.routes.set_lame_duck(*number);
  // Later INFOs are about other servers, or repeat this.
  if (protocol::route_info info; !has_sent_info_ && protocol::read_info(json, info)) {
    if (compression_.is_undecided() &&
        negotiate_compression(info.compression, dial_ == 0 ? "" : own_info_line(), now)) {
      if (dial_ == 0) write(own_info_line());
      return;
    }
    if (info.lnocu) input_.parser().expect_unsubscribe_origins();
    if (!own_offer_.empty()) peer_offer_ = info.flow;
    if (!peer_offer_.empty()) input_.parser().expect_flow();
    terms_.is_wirebird = !peer_offer_.empty();
    output_form_.knows_topology = terms_.is_wirebird && protocol::knows_topology(json);
    output_form_.takes_origins = info.lnoc;
    output_form_.traced_name = protocol::reported_name(info);
    terms_.traces = info.proto >= protocol::tracing_route_proto;
  }
  tell_info(json, now);
}

/// Behind a balanced address, another server would take the connection for a second route.
bool route_session::greet_expected_server(std::string_view info_json, instant now) {
  protocol::route_info info;
  if (protocol::read_info(info_json, info) && info.server_id == std::exchange(expected_server_, {}))
    write(std::exchange(held_greeting_, {}));
  else
    close_for({}, {}, now);
  return is_open();
}

void route_session::on_flow(const protocol::flow_op& op, instant now) {
  if (extension_ != nullptr) extension_->on_line(op, now);
}

void route_session::tell_info(std::string_view json, instant now) {
  finish_greeting(now);
  if (!has_sent_info_) hold(pause_reason::verdict);
  has_sent_info_ = true;
  if (!routes_.sink->on_route_info(name(), json)) close_for({}, "Too Many Events", now);
}

bool route_session::accepts_interest(std::string_view subject) const {
  return !is_data_ && may_cross(flow_.rules.route.exports, subject);
}

bool route_session::permits(std::string_view subject, link_direction way) const {
  const auto& rules = flow_.rules.route;
  return terms_.link == link_class::gateway ||
         auth::may_read(way == link_direction::out ? rules.exports : rules.imports, subject);
}

bool route_session::may_trace_to(std::string_view destination) const {
  return may_cross(flow_.rules.route.imports, destination);
}

void route_session::append_interest_line(std::string& lines, std::string_view account,
                                         const announcement& told) const {
  if (!may_cross(flow_.rules.route.imports, told.subject)) return;
  announcement line = told;
  if (told.members == 0 && !keeps_origins_apart()) line.origin = {};
  append_route_interest(lines, account, line);
}

void route_session::on_peer_error(std::string_view text, instant now) {
  const std::string kind = terms_.link == link_class::gateway ? "Gateway" : "Route";
  flow_.events.on_client_error(identity(), kind + " Error '" + std::string(text) + "'");
  close_after_peer_error(now);
}

void route_session::on_protocol_error(protocol::protocol_error error, instant now) {
  const std::string_view line = protocol::error_line(error);
  flow_.counts.unknown_operations.add();
  const bool is_stranger = !has_sent_connect_ && !has_sent_info_;
  if (!is_stranger)
    flow_.events.on_client_error(
        identity(), line.empty() ? "malformed arguments" : "unknown protocol operation");
  else if (routes_.take_stranger(now))
    flow_.events.on_client_error(identity(),
                                 "not a server of the cluster: unknown protocol operation; for a "
                                 "minute, others like it are only counted");
  close_for_error(error, now);
}

}  // namespace wirebird::broker
