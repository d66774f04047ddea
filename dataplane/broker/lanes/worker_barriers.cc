#include "dataplane/broker/lanes/worker_barriers.hh"

#include <utility>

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
  request(changes_);
}

/// All workers must take the records sent up to now.
void worker_barriers::mark_sent() noexcept {
  marked_ = changes_;
  behind_mark_ = std::exchange(links_.unconfirmed, {});
  behind_mark_.add(links_.unreleased);
  for (const unsigned worker : behind_mark_)
    links_[worker].barrier = links_[worker].to.out->ring.produced();
}

bool worker_barriers::check_mark() noexcept {
  for (const unsigned worker : behind_mark_) {
    worker_link& to = links_[worker];
    if (to.to.out->ring.consumed() < to.barrier) {
      ask_for_room(to);
      if (to.consumed_seen < to.barrier) return false;
    }
    behind_mark_.remove(worker);
  }
  known_ = marked_;
  return true;
}

void worker_barriers::on_known(instant now) {
  intrusive_list<barrier, crossing_tag> all;
  all.splice_back(for_changes_);
  while (!all.empty()) {
    barrier& one = all.pop_front();
    if (!one.on_known(*this, now)) for_changes_.push_back(one);
  }
  if (!for_changes_.empty()) request(changes_);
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
  arriving_ = links_.senders->members();
  arriving_.add(links_.unread);
  for (const unsigned worker : arriving_)
    links_[worker].arrived = links_[worker].to.in->ring.arrived();
}

void worker_barriers::check_arrival_mark(instant now) {
  if (for_arrivals_.empty()) {
    // All connections that waited for the present mark may have been closed.
    for_arrivals_.splice_back(for_next_arrivals_);
    mark_arrived();
  }
  for (const unsigned worker : arriving_) {
    const worker_link& each = links_[worker];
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
