// The link to the storage engine while it lags; see engine_backlog.hh.
#include "dataplane/broker/flow/engine_backlog.hh"
#include "dataplane/broker/flow/subscriber.hh"
#include "dataplane/broker/limits.hh"

#include <algorithm>
#include <memory>

namespace wirebird::broker {

bool subscriber::is_engine_output_full(bool is_stalled) const noexcept {
  const std::uint64_t half_of_free = marks_->lag * lag_fraction_of_free / 2;
  const std::uint64_t under_way = is_stalled ? 0 : flow_.under_way_max();
  return output_->size() >
         std::min(std::max(flow_.rules.max_pending, 2 * marks_->lag), half_of_free) + under_way;
}

bool subscriber::drops_for_engine(const offered_publishes& next, const publisher_ref& from,
                                  instant now) {
  if (!is_engine()) return false;
  std::unique_ptr<engine_backlog>& rule = note_backlog(now).engine;
  if (rule == nullptr) rule = std::make_unique<engine_backlog>();
  const bool is_stalled = alive_for(now) <= duration::zero();
  if (!rule->drops(next, {.taken = output_->begin_position(),
                          .sent = output_->end_position(),
                          .reserve = marks_->lag,
                          .is_stalled = is_stalled,
                          .is_overrun = (from.does_not_wait || from.at_peer != 0) &&
                                        is_engine_output_full(is_stalled)}))
    return false;
  flow_.counts.engine_dropped_msgs.add(next.count);
  if (rule->is_first_drop())
    flow_.events.on_client_error(
        identity(),
        "The storage engine does not keep up: messages to flooded subjects are dropped");
  return true;
}

void subscriber::throttle_for_engine(publisher_ref from, instant now) {
  duration wait = alive_for(now);
  if (wait <= duration::zero()) {
    // What is not dropped must not hold up a client's core traffic while there is room for it.
    if (!is_engine_output_full(true)) return;
    wait = shared_wait_max;
  }
  // No other subscriber can outrun this rate, so a client waits even if others keep up.
  from.does_not_wait = from.link != nullptr && from.at_peer == 0;
  static_cast<void>(is_waited_for(from, {id_, backlog_pace::unlimited, 0, wait}, now));
}

}  // namespace wirebird::broker
