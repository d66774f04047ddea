#include "dataplane/broker/peers/worker_barriers.hh"

namespace wirebird::broker {

void worker_barriers::ask_for_room(worker_link& to) noexcept {
  links_.awaited.add(to.to.worker);
  to.consumed_seen = to.to.out->ring.consumed();
  to.to.out->wait_for_consumer();
}

void worker_barriers::wait_for_lanes(barrier& waiting) {
  for_lanes_.push_back(waiting);
}

void worker_barriers::wait_until_known(barrier& waiting) {
  for_changes_.push_back(waiting);
  if (marked_ == known_) mark_sent();
}

/// All workers must take the records sent up to now.
void worker_barriers::mark_sent() noexcept {
  for (const worker_link& each : links_.all)
    if (!each.backlog.empty()) return;  // check_known() tries again
  marked_ = changes_;
  for (worker_link& each : links_.all) {
    each.barrier = each.to.out->ring.produced();
    ask_for_room(each);
  }
}

void worker_barriers::check_known(instant now) {
  if (marked_ == known_) {
    if (!for_changes_.empty() || requested_ > known_) mark_sent();
    return;
  }
  for (worker_link& each : links_.all) {
    if (each.to.out->ring.consumed() >= each.barrier) continue;
    ask_for_room(each);
    return;
  }
  known_ = marked_;
  intrusive_list<barrier, crossing_tag> all;
  all.splice_back(for_changes_);
  while (!all.empty()) {
    barrier& one = all.pop_front();
    if (!one.on_known(*this, now)) for_changes_.push_back(one);
  }
  if (!for_changes_.empty() || requested_ > known_) mark_sent();
}

bool worker_barriers::is_caught_up() const noexcept {
  if (links_.all.empty()) return true;
  crossing::worker_set candidates = links_.senders->members();
  candidates.add(links_.unread);
  for (const unsigned worker : candidates) {
    const worker_link& from = links_[worker];
    if (from.is_stalled || from.to.in->ring.taken() != from.to.in->ring.arrived()) return false;
  }
  return true;
}

void worker_barriers::wait_until_caught_up(barrier& waiting) {
  if (!for_arrivals_.empty()) {
    for_next_arrivals_.push_back(waiting);
    return;
  }
  for_arrivals_.push_back(waiting);
  mark_arrived();
}

void worker_barriers::mark_arrived() noexcept {
  for (worker_link& each : links_.all) each.arrived = each.to.in->ring.arrived();
}

void worker_barriers::check_arrived(instant now) {
  if (for_arrivals_.empty()) {
    // All connections that waited for the present mark may have been closed.
    if (for_next_arrivals_.empty()) return;
    for_arrivals_.splice_back(for_next_arrivals_);
    mark_arrived();
  }
  for (const worker_link& each : links_.all) {
    // The last record taken from a stalled lane is not delivered yet.
    const std::uint64_t taken = each.to.in->ring.taken();
    if (taken < each.arrived || (each.is_stalled && taken == each.arrived)) return;
  }
  intrusive_list<barrier, crossing_tag> all;
  all.splice_back(for_arrivals_);
  for_arrivals_.splice_back(for_next_arrivals_);
  mark_arrived();
  while (!all.empty()) all.pop_front().on_caught_up(*this, now);
}

void worker_barriers::on_lanes_free(instant now) {
  if (for_lanes_.empty()) return;
  intrusive_list<barrier, crossing_tag> all;
  all.splice_back(for_lanes_);
  while (!all.empty()) all.pop_front().on_lanes_free(now);
}

}  // namespace wirebird::broker
