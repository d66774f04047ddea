#include "dataplane/broker/connection/back_pressure/publisher_wait_meter.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/connection/subscriber.hh"

#include <algorithm>

namespace wirebird::broker {

duration publisher_wait_meter::allow(duration wanted, instant now) noexcept {
  active_at_ = now;
  return std::min(wanted, owner_.max_publisher_wait() - stalled_for_);
}

duration publisher_wait_meter::allow(duration wanted, const publisher_ref& from,
                                     instant now) noexcept {
  // Closing a slow link would not help the callers behind the same link.
  const std::uint64_t reason = owner_.terms().link == link_class::none
                                   ? protocol::flow_callers_wait
                                   : protocol::flow_callers_wait_elsewhere;
  if ((from.pace_flags & reason) == 0 || owner_.publisher_wait_setting()) return allow(wanted, now);
  if (now >= next_callers_report_at_) {
    next_callers_report_at_ = now + stall_report_interval;
    owner_.flow().events.on_client_error(
        owner_.identity(),
        "A service stops waiting for this connection, because other callers wait for its answers");
  }
  return duration::zero();
}

duration publisher_wait_meter::sample_interval() const noexcept {
  // Several samples fit into the allowed wait, so that it is exceeded only by a fraction.
  return std::clamp<duration>(owner_.max_publisher_wait() / 8, timer_wheel::tick,
                              stall_sample_interval);
}

void publisher_wait_meter::on_wait(cause of, duration length, instant now) {
  instant& until = waits_until_[static_cast<std::size_t>(of)];
  until = std::max(until, now + length);
  if (!is_armed()) timers_.arm(*this, now + sample_interval());
}

void publisher_wait_meter::on_timer(instant now) {
  const bool is_waited_for = std::ranges::max(waits_until_) >= deadline();
  if (is_waited_for) active_at_ = now;
  if (!owner_.is_open() || now - active_at_ > stall_gap_max) {
    stalled_for_ = {};
    return;
  }
  const duration interval = sample_interval();
  const duration limit = owner_.max_publisher_wait();
  timers_.arm(*this, now + interval);
  if (stalled_for_ >= limit) return;
  if (!is_waited_for) {
    // Waits that cost the publishers less than 5 % of their time do not add up.
    stalled_for_ -= std::min(stalled_for_, interval / std::int64_t{loss_fraction});
    return;
  }
  stalled_for_ += interval;
  const bool is_at_limit = stalled_for_ >= limit;
  if (!is_at_limit && (stalled_for_ < reported_stall_min || now < next_report_at_)) return;
  next_report_at_ = now + stall_report_interval;
  owner_.report_stall({std::min(stalled_for_, limit), is_at_limit}, now);
}

}  // namespace wirebird::broker
