#include "dataplane/broker/route/connection_flow.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/route/route_session.hh"

#include <cstdint>
#include <utility>

namespace wirebird::broker {
namespace {

/// Queue groups avoid a peer that has sent nothing for this long.
constexpr duration peer_silence_max = 1s;

/// Only a small server has to name its allowance. No publisher has the name 0, so release 0.8.0
/// ignores the line.
void send_allowance(route_session& session) {
  const std::uint64_t bytes = session.flow().memory_use.shares().output / edge_allowance_fraction;
  if (bytes < level_bytes_max)
    session.write(protocol::flow_line({protocol::flow_word::pace, {0, 0, bytes}}).text());
}

}  // namespace

connection_flow::connection_flow(const collaborators& with) noexcept
    : with_(with),
      route_id_(with.table.state_of(with.route).link),
      outbound_(with.session, with.worker, with.route, &with.table.requests_on(with.route)),
      inbound_(with.session) {}

bool connection_flow::has_route() const noexcept {
  const crossing::route_state& route = with_.table.state_of(with_.route);
  return route.link == route_id_ && route.peer != 0;
}

void connection_flow::start(instant now) {
  if (!with_.session.is_open() || closes_for_) return;
  outbound_.send_sync(now);
  // All connections of a worker beat together, so that an idle worker wakes only once.
  with_.session.flow().timers.arm(
      *this, now + heartbeat_interval - now.time_since_epoch() % heartbeat_interval);
}

void connection_flow::on_timer(instant now) {
  if (closes_for_ == close_reason::protocol_violation)
    return with_.session.close(*closes_for_, now);
  if (closes_for_) return with_.session.close_after_messages(*closes_for_, now);
  set_silence(with_.session.take_sign_of_life() ? duration::zero() : silence_ + heartbeat_interval);
  on_heartbeat(silence_, now);
  start(now);
}

void connection_flow::set_silence(duration length) {
  const bool is_silent = length >= peer_silence_max;
  if ((std::exchange(silence_, length) >= peer_silence_max) == is_silent) return;
  on_silence(is_silent);
  if (is_silent) outbound_.release_window();
}

void connection_flow::close_at(instant deadline, close_reason reason) {
  if (closes_for_) return;
  closes_for_ = reason;
  with_.session.flow().timers.arm(*this, deadline);
}

void connection_flow::on_line(const protocol::flow_op& op, instant now) {
  const bool was_confirmed = is_confirmed();
  set_silence(duration::zero());
  if (!apply(op, now)) {
    const protocol::flow_line line(op);
    const std::string text(line.text().substr(0, line.text().find('\r')));
    return with_.session.close_with({}, "Unexpected " + text, close_reason::protocol_violation,
                                    now);
  }
  if (!was_confirmed && is_confirmed()) with_.session.on_confirmed();
}

bool connection_flow::apply(const protocol::flow_op& op, instant now) {
  using protocol::flow_word;
  switch (op.word) {
    case flow_word::from: with_.session.set_publisher(op.numbers[0], op.numbers[1]); return true;
    case flow_word::sync:
      if (!std::exchange(has_sync_, true)) send_allowance(with_.session);
      outbound_.on_peer_sync(op.numbers[0], now);
      with_.session.reply(protocol::flow_line({flow_word::ack, op.numbers}).text(), now);
      return true;
    case flow_word::ack: has_ack_ = true; return outbound_.on_ack(op.numbers[0], now);
    case flow_word::after:
    case flow_word::mark: return on_fence_line(op);
    case flow_word::pace:
      if (op.numbers[0] != 0) {
        outbound_.on_pace(op, now);
        return true;
      }
      outbound_.set_route_allowance(op.numbers[2]);
      break;
    case flow_word::bye: on_leaving(); return true;
    case flow_word::wait: outbound_.on_wait(op, now); break;
    case flow_word::go: outbound_.on_go(op.numbers[0]); break;
  }
  // These may release publishers of other workers, and such a record is never dropped.
  with_.session.wait_for_full_lanes();
  return true;
}

void connection_flow::leave() {
  with_.session.write(protocol::flow_line({protocol::flow_word::bye}).text());
  on_leaving();
}

void connection_flow::on_closed(close_reason, instant) {
  disarm();
  inbound_.on_closed();
  outbound_.release_window();
  outbound_.release_subscribers();
}

protocol::plane::route_flow_record connection_flow::summary() const noexcept {
  return {.route = route_id_,
          .window_bytes = outbound_.window().bytes(),
          .window_waits = outbound_.window_waits(),
          .waits_sent = inbound_.waits_sent(),
          .waits_received = outbound_.waits_received(),
          .worker = with_.worker,
          .is_confirmed = is_confirmed(),
          .is_silent = silence_ >= peer_silence_max || closes_for_.has_value()};
}

}  // namespace wirebird::broker
