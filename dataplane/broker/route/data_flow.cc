#include "dataplane/broker/route/data_flow.hh"

#include "dataplane/broker/route/route_session.hh"
#include "dataplane/broker/route/routes.hh"

#include <algorithm>

namespace wirebird::broker {
namespace {

/// The time for which a route may show signs of life without bringing the awaited mark.
constexpr duration fence_timeout = 30s;
/// The time in which the last messages of a server that shuts down are still read.
constexpr duration drain_timeout = 5s;
/// The time in which the last messages of a closed route reach all workers.
constexpr duration route_settle_time = 250ms;

}  // namespace

data_flow::data_flow(const collaborators& with, std::uint64_t destination,
                     const protocol::flow_offer& of_peer, instant now)
    : connection_flow(with),
      destination_(destination),
      peer_(of_peer),
      route_worker_(worker_of_peer(with.table.state_of(with.route).peer)) {
  with.table.add_data(with.session.id(), {with.route, destination});
  report(crossing::data_state::opening, now);
}

void data_flow::report(crossing::data_state state, instant now) {
  reported_ = state;
  with_.host.send_signal(route_worker_,
                         {.event = crossing::route_event::data_changed,
                          .state = state,
                          .to = route_id_,
                          .from = with_.session.id(),
                          .peer = destination_,
                          .peer_connection = peer_.connection,
                          .peer_worker = peer_.worker},
                         now);
}

void data_flow::run(instant now) {
  const crossing::route_state& route = with_.table.state_of(with_.route);
  if (has_route()) {
    using enum crossing::data_state;
    const auto state = is_silent_ || with_.session.is_withdrawn() ? silent : ready;
    if (state != reported_ && is_confirmed()) report(state, now);
    return;
  }
  if (route.link == route_id_ && route.is_rejected)
    return with_.session.close(close_reason::client_closed, now);
  if (route_ended_at_ == never) {
    route_ended_at_ = now;
    with_.session.flow().timers.arm(route_settled_, now + route_settle_time);
    with_.table.remove_data(with_.session.id());
    is_leaving_ = is_leaving_ || (route.link == route_id_ && route.is_leaving);
    if (is_leaving_)
      close_at(now + drain_timeout, close_reason::client_closed);
    else
      with_.session.close_after_messages(close_reason::client_closed, now);
  }
  // The peer's interest no longer matters, but the first fence keeps its messages in order.
  if (reached_fence_ > 0 || now - route_ended_at_ >= route_settle_time) reach(UINT64_MAX, now);
}

void data_flow::before_messages(const publisher_ref& from) {
  const output_context& flow = with_.session.flow();
  if (fenced_changes_ != with_.table.interest_version(with_.route)) send_fence(flow.batch.now);
  connection_flow::before_messages(from);
}

void data_flow::send_fence(instant now) {
  fenced_changes_ = with_.table.interest_version(with_.route);
  ++sent_fence_;
  with_.host.send_signal(route_worker_,
                         {.event = crossing::route_event::mark_wanted,
                          .to = route_id_,
                          .from = with_.session.id(),
                          .fence = sent_fence_,
                          .late_workers = std::exchange(late_workers_, 0)},
                         now);
  with_.session.write(protocol::flow_line({protocol::flow_word::after, {sent_fence_}}).text());
}

bool data_flow::on_fence_line(const protocol::flow_op& op) {
  if (op.word != protocol::flow_word::after) return false;
  awaited_fence_ = op.numbers[0];
  fence_wait_ = {};
  if (awaited_fence_ > reached_fence_) with_.session.stop_at_fence();
  return true;
}

void data_flow::on_signal(const crossing::route_signal& signal, instant now) {
  if (signal.event == crossing::route_event::mark_reached && signal.route == route_id_)
    reach(signal.fence, now);
  else if (signal.event == crossing::route_event::fence_wanted)
    late_workers_ |= signal.late_workers;
  else if (signal.event == crossing::route_event::route_closed)
    run(now);
}

void data_flow::reach(std::uint64_t fence, instant now) {
  reached_fence_ = std::max(reached_fence_, fence);
  if (reached_fence_ >= awaited_fence_) with_.session.pass_fence(now);
}

void data_flow::on_heartbeat(duration silence, instant now) {
  route_session& session = with_.session;
  session.on_round_trip(round_trip());
  if (silence <= heartbeat_interval) shared_silence_ = {};
  // The route's own PINGs decide about a peer that is silent on all connections.
  if (with_.table.state_of(with_.route).is_silent) {
    shared_silence_ = silence;
    return;
  }
  if (awaited_fence_ > reached_fence_) fence_wait_ += heartbeat_interval;
  const peer_timeouts timeouts = session.timeouts();
  // TCP doubles its timeout, so after an outage this connection may need as long again to recover.
  const bool is_dead_alone =
      silence - 2 * shared_silence_ > std::max(timeouts.write_deadline, drain_timeout);
  if (fence_wait_ > fence_timeout)
    session.close_with({}, "The route has not brought the mark that a data connection waits for",
                       close_reason::stale_connection, now);
  else if (is_dead_alone || (silence - drain_timeout) / timeouts.ping_max > timeouts.ping_interval)
    session.close_as_stale(now);
}

void data_flow::on_closed(close_reason reason, instant now) {
  connection_flow::on_closed(reason, now);
  with_.table.remove_data(with_.session.id());
  if (!has_route()) return;
  report(crossing::data_state::closed, now);
  // Messages on the route could overtake those that are still under way, so there is no fallback.
  if (!is_confirmed() || is_leaving_) return;
  with_.host.send_signal(route_worker_,
                         {.event = crossing::route_event::data_lost,
                          .reason = static_cast<std::uint8_t>(reason),
                          .to = route_id_,
                          .route = route_id_},
                         now);
}

}  // namespace wirebird::broker
