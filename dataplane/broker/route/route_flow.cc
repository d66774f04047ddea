#include "dataplane/broker/route/route_flow.hh"

#include "dataplane/broker/route/route_session.hh"
#include "dataplane/broker/route/routes.hh"

namespace wirebird::broker {
namespace {

/// With so many marks pending, the route waits for the other workers.
constexpr std::size_t pending_marks_max = 4096;
/// A peer closes its data connections together with the route, whose last line may give the cause.
constexpr duration route_close_delay = 100ms;
/// The main thread tries again to open missing data connections at this interval.
constexpr duration confirmation_interval = 30s;

}  // namespace

void route_flow::on_signal(const crossing::route_signal& signal, instant now) {
  if (signal.event == crossing::route_event::data_lost)
    close_at(now + route_close_delay, static_cast<close_reason>(signal.reason));
  else
    dispatch_.on_signal(signal);
}

void route_flow::on_closed(close_reason reason, instant now) {
  connection_flow::on_closed(reason, now);
  dispatch_.on_route_closed(now);
}

bool route_flow::on_fence_line(const protocol::flow_op& op) {
  if (op.word != protocol::flow_word::mark || op.numbers[0] >= lanes_.workers()) return false;
  worker_barriers& barriers = lanes_.barriers();
  // Messages have no numbers of their own.
  const bool covers_messages = op.numbers[2] == protocol::flow_message_fence && !lanes_.alone();
  const std::uint64_t change = covers_messages ? barriers.next_change() : barriers.changes();
  barriers.request(change);
  marks_.push_back({change, op.numbers[1], op.numbers[2], static_cast<unsigned>(op.numbers[0])});
  if (marks_.size() >= pending_marks_max) with_.session.stop_at_fence();
  return true;
}

void route_flow::run(instant now) {
  if (is_confirmed()) dispatch_.run(now);
  if (marks_.empty()) return;
  while (!marks_.empty() && lanes_.barriers().is_known(marks_.front().change) &&
         !lanes_.is_backed_up()) {
    const pending_mark mark = marks_.front();
    marks_.pop_front();
    with_.host.send_signal(mark.worker,
                           {.event = crossing::route_event::mark_reached,
                            .to = mark.connection,
                            .route = route_id_,
                            .fence = mark.fence},
                           now);
  }
  if (marks_.size() < pending_marks_max) with_.session.pass_fence(now);
}

void route_flow::on_silence(bool is_silent) {
  if (with_.session.is_withdrawn()) return;
  with_.table.set_silent(with_.route, is_silent);
  output_context& flow = with_.session.flow();
  if (is_silent) flow.counts.route_silences.add();
  flow.events.on_link_news(with_.session.identity(),
                           is_silent ? "The peer is silent, so queue groups prefer other members"
                                     : "The peer answers again");
}

void route_flow::on_heartbeat(duration silence, instant) {
  if (silence == duration::zero()) dispatch_.on_heartbeat(heartbeat_interval);
  if (is_confirmed() && ++heartbeats_ % (confirmation_interval / heartbeat_interval) == 0)
    with_.session.on_confirmed();
}

void route_flow::on_leaving() {
  with_.table.set_leaving(with_.route);
}

}  // namespace wirebird::broker
