#include "dataplane/broker/link_pacing/inbound_pacing.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/link_pacing/flow_output.hh"
#include "dataplane/broker/link_pacing/leaf_mask.hh"

#include <algorithm>

namespace wirebird::broker {

std::uint64_t inbound_pacing::shown_id(std::uint64_t subscriber_id) const noexcept {
  return mask_ == nullptr ? subscriber_id : mask_->subscriber_id(subscriber_id);
}

// A connection that lags gets no reports, which bounds the output for a peer that does not read.

void inbound_pacing::stop_publisher(std::uint64_t at_peer, const laggard& behind, instant now) {
  output_context& flow = link_.flow();
  reports_.stop(at_peer, now, first_wait_max, [&] {
    const auto nanoseconds = static_cast<std::uint64_t>(behind.wait_max.count());
    // Without a rate, the peer of a leaf connection uses its own measurement.
    const bool is_exact = mask_ == nullptr || behind.rate == backlog_pace::unlimited ||
                          behind.rate <= mask_->rate_max(now);
    const std::uint64_t rate = is_exact ? behind.rate : 0;
    const std::uint64_t offered = mask_ == nullptr ? behind.offered : backlog_pace::unlimited;
    if (link_.lags() || !try_send(link_, {protocol::flow_word::wait,
                                          {at_peer & ~leaf_name_bit, shown_id(behind.subscriber),
                                           rate, offered, nanoseconds}}))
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
  reports_.show_pace(at_peer, subscriber_id, rate, now, pace_report_interval, [&] {
    const bool is_exact = mask_ == nullptr || rate == backlog_pace::unlimited;
    const std::uint64_t shown = is_exact ? rate : std::min(rate, mask_->rate_max(now));
    return !link_.lags() &&
           try_send(link_, {protocol::flow_word::pace,
                            {at_peer & ~leaf_name_bit, shown_id(subscriber_id), shown}});
  });
}

void inbound_pacing::release(std::uint64_t subscriber_id) {
  waits_.erase(subscriber_id);
  reports_.on_released();
  try_send(link_, {protocol::flow_word::go, {shown_id(subscriber_id)}});
}

}  // namespace wirebird::broker
