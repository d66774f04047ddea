// Publishers of one worker that wait for subscribers of another.

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/connection/back_pressure/wait_rule.hh"
#include "dataplane/broker/connection/publisher.hh"
#include "dataplane/broker/lanes/worker_links.hh"

namespace wirebird::broker {
namespace {

/// A wait for a window must not suppress a wait for a subscriber, and a wait that the publisher may
/// refuse must not suppress the one for a full buffer.
std::uint64_t report_key(const publisher_address& to, wait_cause cause) noexcept {
  const std::uint64_t key = to.connection ^ to.at_peer << 24U;
  return key + (static_cast<std::uint64_t>(cause) << 62U);
}

}  // namespace

void worker_links::stop_publisher(const publisher_address& to, const laggard& behind, instant now) {
  if (to.worker == self()) {
    with_.stopped.on_lag(behind.subscriber);
    if (publisher* const found = with_.connections.find(to.connection))
      static_cast<void>(found->wait_for(behind, to.at_peer, now));
    else
      with_.stopped.gates().on_wait(to.connection, behind, now + behind.wait_max, now);
    return;
  }
  worker_link& home = links_[to.worker];
  home.reports.stop(report_key(to, behind.cause), now, first_wait_max, [&] {
    return push_report(
        home, crossing::backpressure{to.connection, behind.subscriber, behind.rate, behind.offered,
                                     static_cast<std::uint64_t>(behind.wait_max.count()),
                                     to.at_peer, static_cast<std::uint8_t>(behind.cause)});
  });
}

void worker_links::release_publishers(std::uint64_t workers, std::uint64_t subscriber) {
  for (worker_link& each : links_.all) {
    if ((workers >> each.to.worker & 1) == 0) continue;
    each.reports.on_released();
    push_surely(each, crossing::resume{subscriber});
  }
}

void worker_links::show_pace(const publisher_address& to, std::uint64_t subscriber,
                             std::uint64_t rate, instant now) {
  if (to.worker == self()) {
    if (publisher* const found = with_.connections.find(to.connection))
      found->on_delivered_to(subscriber, rate, to.at_peer, now);
    return;
  }
  worker_link& home = links_[to.worker];
  const std::uint64_t key = report_key(to, wait_cause::subscriber);
  home.reports.show_pace(key, subscriber, rate, now, pace_report_interval, [&] {
    return push_report(home, crossing::pace{to.connection, subscriber, rate, to.at_peer});
  });
}

template <typename Record>
bool worker_links::push_report(worker_link& to, const Record& report) noexcept {
  if (push(to, report)) return true;
  with_.counts.worker_notices_lost.add();
  return false;
}

std::size_t worker_links::under_way_max() const noexcept {
  return links_.all.size() * (lane_capacity_bytes + referred_bytes_max);
}

}  // namespace wirebird::broker
