#include "dataplane/broker/connection/input/barrier.hh"

#include "dataplane/broker/connection/other_workers.hh"
#include "dataplane/broker/connection/publisher.hh"

#include <utility>

namespace wirebird::broker {

bool barrier::passes(barrier_wait wanted, worker_progress& others) {
  if (wanted == barrier_wait::lanes) {
    wait_ = wanted;
    others.wait_for_lanes(*this);
    return false;
  }
  const bool is_known = wanted == barrier_wait::unsubscribe || others.is_known(last_change_);
  if (is_known && others.is_caught_up()) return true;
  wait_ = wanted;
  if (is_known)
    others.wait_until_caught_up(*this);
  else
    others.wait_until_known(*this);
  return false;
}

bool barrier::on_known(worker_progress& others, instant now) {
  if (!others.is_known(last_change_)) return false;
  // What the other workers sent because of the change is on their lanes by now.
  if (others.is_caught_up())
    finish(now);
  else
    others.wait_until_caught_up(*this);
  return true;
}

void barrier::on_caught_up(worker_progress& others, instant now) {
  // A queue member may have refused the message, which then went on to another worker.
  if (wait_ != barrier_wait::unsubscribe && !others.is_known(last_change_))
    others.wait_until_known(*this);
  else
    finish(now);
}

void barrier::finish(instant now) {
  owner_.on_barrier(std::exchange(wait_, barrier_wait::none), now);
}

}  // namespace wirebird::broker
