// Publishers of one worker that wait for subscribers of another.
#include "dataplane/broker/flow/flow_state.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/peers/worker_links.hh"

#include <utility>

namespace wirebird::broker {

namespace {

/// returns: what this publisher was told; the place of another one if both are not remembered.
worker_link::paced_publisher& told(worker_link& home, std::uint64_t publisher) noexcept {
  worker_link::paced_publisher& known = home.paced[publisher % worker_link::publishers_remembered];
  if (known.publisher != publisher) known = {.publisher = publisher};
  return known;
}

}  // namespace

void worker_links::stop_publisher(unsigned worker, std::uint64_t publisher, const laggard& behind,
                                  instant now) {
  worker_link& home = links_[worker];
  worker_link::paced_publisher& known = told(home, publisher);
  if (now - known.stopped_at < first_wait_max) return;
  const crossing::backpressure record{publisher, behind.subscriber, behind.rate, behind.offered,
                                      static_cast<std::uint64_t>(behind.wait_max.count())};
  if (!push(home, record)) {
    state_.counts.worker_notices_lost.add();
    return;
  }
  known.stopped_at = now;
  known.shown_at = {};  // it decides again when it hears of a subscriber that keeps up
}

void worker_links::release_publishers(std::uint64_t workers, std::uint64_t subscriber) {
  for (worker_link& each : links_.all) {
    if ((workers >> each.to.worker & 1) == 0) continue;
    for (worker_link::paced_publisher& one : each.paced) one.stopped_at = {};
    push_surely(each, crossing::resume{subscriber});
  }
}

void worker_links::show_pace(unsigned worker, std::uint64_t publisher, std::uint64_t subscriber,
                             std::uint64_t rate, instant now) {
  worker_link& home = links_[worker];
  worker_link::paced_publisher& known = told(home, publisher);
  const bool is_fresh = now - known.shown_at < pace_shown_for;
  if (rate == 0 && known.prompt_one != subscriber) return;
  if (rate != 0 && is_fresh && rate <= known.prompt_rate) return;
  if (!push(home, crossing::pace{publisher, subscriber, rate})) {
    state_.counts.worker_notices_lost.add();
    return;
  }
  known.prompt_one = rate == 0 ? 0 : subscriber;
  known.prompt_rate = rate;
  known.shown_at = now;
}

std::size_t worker_links::under_way_max() const noexcept {
  return links_.all.size() * (crossing::mesh::lane_bytes + referred_bytes_max);
}

}  // namespace wirebird::broker
