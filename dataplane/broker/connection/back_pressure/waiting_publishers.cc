#include "dataplane/broker/connection/back_pressure/waiting_publishers.hh"

#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/connection/publisher.hh"

#include <algorithm>

namespace wirebird::broker {

void publisher_wait::resume(instant now) {
  forget();
  ended_at = now;
  if (paced_publisher& all = owner_.paced(); this == &all.for_turn)
    all.turn_position = owner_.published_bytes();
  if (waits_for.cause != wait_cause::window && rule_.is_watching(since))
    rule_.on_resumed(since, now);
  owner_.on_wait_ended(now);
}

void publisher_wait::reconsider(timer_wheel& timers, instant now) {
  if (!is_stopped() || waits_for.cause == wait_cause::window) return;
  const instant until = since + rule_.length_of_wait(waits_for, now);
  const bool is_over = rule_.gives_up(waits_for, now) || (is_armed() && until <= now);
  if (!is_over && (!is_armed() || until >= deadline())) return;
  // Only a wait after a message has a deadline, and keeps a gate closed.
  if (is_armed())
    owner_.flow().gates.on_wait_shortened(owner_.id(), waits_for, is_over ? now : until, now);
  if (is_over)
    resume(now);
  else
    timers.arm(*this, until);
}

void waiting_publishers::add(subscriber_wait& publisher, instant until,
                             timer_wheel& timers) noexcept {
  on_lag(publisher.waits_for.subscriber);
  line_of(publisher.waits_for.subscriber).push_back(publisher);
  timers.arm(publisher, until);
}

void waiting_publishers::on_lag(std::uint64_t subscriber) noexcept {
  std::erase(caught_up_, subscriber);
}

void waiting_publishers::on_caught_up(std::uint64_t subscriber) {
  gates_.on_caught_up(subscriber);
  resume_soon(subscriber);
}

void waiting_publishers::resume_soon(std::uint64_t subscriber) {
  if (line_of(subscriber).empty()) return;
  if (std::find(caught_up_.begin(), caught_up_.end(), subscriber) == caught_up_.end())
    caught_up_.push_back(subscriber);
  // The publishers of one step read before the next ones are resumed.
  if (!going_.empty()) tasks_.defer(*this);
  tasks_.wake(*this);
}

bool waiting_publishers::has_any_for(std::uint64_t subscriber) noexcept {
  bool any = false;
  line_of(subscriber).for_each([&](const subscriber_wait& one) {
    any = any || one.waits_for.subscriber == subscriber;
  });
  return any;
}

void waiting_publishers::step(instant now) {
  // A publisher that goes on may close, and then others go on that wait for it as a subscriber.
  going_.swap(caught_up_);
  for (const std::uint64_t subscriber : going_)
    if (!resume_some(subscriber, now)) resume_soon(subscriber);
  going_.clear();
}

bool waiting_publishers::resume_some(std::uint64_t subscriber, instant now) {
  line resumed;
  line others;
  line& waiting = line_of(subscriber);
  for (std::size_t count = 0; count < resumed_per_turn && !waiting.empty();) {
    subscriber_wait& next = waiting.pop_front();
    const bool is_due = next.waits_for.subscriber == subscriber;
    (is_due ? resumed : others).push_back(next);
    if (is_due)
      count += next.waits_for.cause == wait_cause::subscriber
                   ? 1
                   : resumed_per_turn / resumed_per_window_turn;
  }
  const bool is_last = waiting.empty();
  waiting.splice_back(others);
  // Only now, with the line whole again: a publisher that reads on may close, and publishers in the
  // same line may wait for it.
  while (!resumed.empty()) resumed.pop_front().resume(now);
  return is_last;
}

}  // namespace wirebird::broker
