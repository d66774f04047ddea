// One handler per operation of the route protocol.
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/route/interest_lines.hh"
#include "dataplane/broker/route/route_session.hh"
#include "dataplane/broker/route/routes.hh"
#include "dataplane/broker/subjects/account.hh"
#include "protocol/route/connect.hh"
#include "protocol/route/info.hh"
#include "protocol/subject.hh"
#include "protocol/writer.hh"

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

/// RS+, RS-, RMSG, their forms for leaf nodes, and HMSG.
bool begins_interest_or_message(char first) noexcept {
  return std::string_view("RrLlHh").find(first) != std::string_view::npos;
}

}  // namespace

void route_session::on_bytes(slice_queue& unread, instant now) {
  while (!unread.empty() && may_read()) {
    const slice& piece = unread.front();
    std::string_view input = as_text(piece.bytes());
    const std::size_t offered = input.size();
    input_.parse(*this, piece, input, now);
    unread.consume(offered - input.size());
  }
  on_read(!unread.empty(), now);
}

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
  last_activity_ = now;
  // Each CONNECT may cost a password hash, and one is enough.
  if (std::exchange(has_sent_connect_, true)) {
    close_for({}, "Protocol Violation: a second CONNECT", now);
    return;
  }
  if (dial_ == 0 && !has_sent_info_) implied_info_ = info_implied_by(json);
  if (!routes_.tell_connect(*this, json)) close_for({}, "Too Many Events", now);
}

void route_session::on_info(std::string_view json, instant now) {
  last_activity_ = now;
  implied_info_ = {};
  // Later INFOs are about other servers, or repeat this.
  if (protocol::route_info info; !has_sent_info_ && protocol::read_info(json, info) && info.lnocu)
    input_.parser().expect_unsubscribe_origins();
  tell_info(json, now);
}

void route_session::tell_info(std::string_view json, instant now) {
  if (!has_sent_info_) hold(pause_reason::verdict);
  has_sent_info_ = true;
  if (!routes_.tell_info(*this, json)) close_for({}, "Too Many Events", now);
}

bool route_session::expects_registered(instant now) {
  last_activity_ = now;
  if (is_registered()) return true;
  close_for({}, "Protocol Violation: interest or a message before the greeting", now);
  return false;
}

void route_session::on_subscribe(const protocol::route_subscribe_op& op, instant now) {
  if (!expects_registered(now) || refuse_long(op.subject.size() + op.queue.size(), now)) return;
  if (!serves(op.account)) return;
  if (!protocol::is_valid_subscription(op.subject)) {
    state_.counts.invalid_subjects.add();
    return;
  }
  const std::string of_system = is_system(op.account) ? table_subject(op.subject, true) : "";
  const std::string_view subject = of_system.empty() ? op.subject : of_system;
  if (!may_cross(state_.rules.route.exports, subject)) return;
  if (state_.heap.is_full()) {
    close_for({}, "Out of Memory", now);
    return;
  }
  const std::uint32_t members = op.queue.empty() ? 1 : op.weight;
  // A peer without `lnocu` counts all origins together: its last RS- or LS- ends them all.
  const bool is_by_origin = input_.parser().has_unsubscribe_origins();
  set_interest(is_by_origin ? op.origin : std::string_view(), {subject, op.queue, members});
}

void route_session::set_interest(std::string_view origin, const interest_change& told) {
  const interest_change all = leaves_.add_up(origin, told, state_.interest.table(), *number_);
  if (state_.interest.set_route_interest(*number_, all.subject, all.queue, all.members)) {
    const std::size_t step = all.members > 0 ? 1 : std::size_t(-1);
    wanted_ += step;
    if (is_of_system(all.subject)) wanted_of_system_ += step;
  }
  pace_changes();
}

void route_session::pace_changes() {
  if (!routes_.take_change()) pause(pause_reason::turn);
  if (!state_.peers.is_backed_up()) return;
  pause(pause_reason::lanes);
  static_cast<void>(barrier_.passes(barrier_wait::lanes, *state_.progress));
}

void route_session::on_unsubscribe(const protocol::route_unsubscribe_op& op, instant now) {
  if (!expects_registered(now) || !serves(op.account)) return;
  if (!protocol::is_valid_subscription(op.subject)) return;
  const std::string of_system = is_system(op.account) ? table_subject(op.subject, true) : "";
  const std::string_view subject = of_system.empty() ? op.subject : of_system;
  set_interest(op.origin, {subject, op.queue, 0});
}

bool route_session::refuse_long(std::size_t line_bytes, instant now) {
  if (line_bytes <= control_line_bytes_max) return false;
  state_.counts.control_line_too_long.add();
  close_for({}, "Maximum Control Line Exceeded", now);
  return true;
}

bool route_session::may_begin_message(const protocol::route_message_op& op, instant now) {
  return expects_registered(now) && !refuse_long(op.subject.size() + op.reply.size(), now) &&
         serves(op.account);
}

void route_session::publish(publication& message, std::string_view queues, instant now) {
  message.from.here = this;
  message.from.does_not_wait = true;
  message.received = now;
  state_.counts.count_in(message.run.size(), message.run.total_size(), message.from.is_system);
  traffic_.in_msgs += message.run.size();
  traffic_.in_bytes += message.run.total_size();
  if (message.from.is_system && answer_service(message, now)) return;
  if (!state_.fanouts.publish_from_route(message, queues, now)) pause(pause_reason::fanout);
}

bool route_session::answer_service(const publication& message, instant now) {
  if (!message.run.subject().starts_with(state_.service_replies)) return false;
  if (!state_.fanouts.answer_service(message, now)) pause(pause_reason::fanout);
  return true;
}

void route_session::on_ping(instant now) {
  keepalive_.on_ping(now);
  reply(protocol::pong_line, now);
}

void route_session::on_peer_error(std::string_view text, instant now) {
  state_.events.on_client_error(identity(), "Route Error '" + std::string(text) + "'");
  close_for({}, "Client Closed", now);
}

void route_session::on_protocol_error(protocol::protocol_error error, instant now) {
  const std::string_view line = protocol::error_line(error);
  state_.counts.unknown_operations.add();
  const bool is_stranger = !has_sent_connect_ && !has_sent_info_;
  if (!is_stranger)
    state_.events.on_client_error(
        identity(), line.empty() ? "malformed arguments" : "unknown protocol operation");
  else if (routes_.take_stranger(now))
    state_.events.on_client_error(identity(),
                                  "not a server of the cluster: unknown protocol operation; for a "
                                  "minute, others like it are only counted");
  if (!line.empty()) reply(line, now);
  reason_ = "Protocol Violation";
  close(close_reason::protocol_violation, now);
}

}  // namespace wirebird::broker
