#include "dataplane/broker/route/inbound_pacing.hh"

#include "dataplane/broker/route/flow_output.hh"

namespace wirebird::broker {

// A connection that lags gets no reports, which bounds the output for a peer that does not read.

void inbound_pacing::stop_publisher(std::uint64_t at_peer, const laggard& behind, instant now) {
  flow_state& flow = link_.flow();
  reports_.stop(at_peer, now, [&] {
    const auto nanoseconds = static_cast<std::uint64_t>(behind.wait_max.count());
    if (link_.lags() ||
        !try_send(link_, {protocol::flow_word::wait,
                          {at_peer, behind.subscriber, behind.rate, behind.offered, nanoseconds}}))
      return false;
    ++waits_sent_;
    flow.counts.route_waits_sent.add();

    // The wait ends with a GO, which must not cut short the waits that are still under way.
    const instant until = now + behind.wait_max + shared_wait_max;
    const auto [place, is_new] = waits_.try_emplace(behind.subscriber, *this);
    forwarded_wait& wait = place->second;
    wait.waits_for = behind;
    if (is_new)
      flow.stopped.add(wait, until, flow.timers);
    else if (until > wait.deadline())
      flow.timers.arm(wait, until);
    return true;
  });
}

void inbound_pacing::show_pace(std::uint64_t at_peer, std::uint64_t subscriber_id,
                               std::uint64_t rate, instant now) {
  reports_.show_pace(at_peer, subscriber_id, rate, now, [&] {
    return !link_.lags() &&
           try_send(link_, {protocol::flow_word::pace, {at_peer, subscriber_id, rate}});
  });
}

void inbound_pacing::release(std::uint64_t subscriber_id) {
  waits_.erase(subscriber_id);
  reports_.on_released();
  try_send(link_, {protocol::flow_word::go, {subscriber_id}});
}

}  // namespace wirebird::broker
